#include "config/edition.hpp"

#include <string>

#include "casty/config/settings.hpp"
#include "core/reject_if.hpp"

namespace casty::detail {

safe_defaults resolve_edition(std::uint32_t edition, const safe_defaults& code,
                              const shared_configuration& config) {
  const system_settings file = config.get() == nullptr ? system_settings() : config.get()->system;
  const std::uint32_t chosen = edition != 0 ? edition : file.edition.value_or(0);
  reject_if(chosen != 0 && (chosen < first_edition || chosen > last_edition),
            "edition is " + std::to_string(chosen) + ", but this casty has only the edition " +
                std::to_string(last_edition));
  safe_defaults resolved = code;
  for (const edition_row& row : edition_rows) {
    optional_flag& flag = resolved.*row.flag;
    flag = flag.is_set() ? flag : file.safe_defaults.*row.flag;
    flag = flag.is_set() ? flag : optional_flag(chosen >= row.since);
  }
  return resolved;
}

}  // namespace casty::detail
