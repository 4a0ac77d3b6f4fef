#include "casty/persistence/detail/lost_fields_log.hpp"

#include <algorithm>

namespace casty::detail {

void warn_of_lost_fields(const logger& log, std::string_view entity, std::string_view type,
                         std::string_view lost) {
  log.warning(
      "a struct was stored without its fields, which is a fault of casty up to 0.5; their values "
      "cannot be recovered, so they have their defaults; see casty's changelog",
      {{"entity", entity}, {"type", type}, {"struct", lost}});
}

void lost_fields_log::report(const logger& log, std::string_view entity, stored_type type,
                             std::string_view lost) {
  if (!lost.empty() && std::ranges::find(logged_, type) == logged_.end()) {
    logged_.push_back(type);
    warn_of_lost_fields(log, entity, type.label().name, lost);
  }
}

}  // namespace casty::detail
