#include "persistence/sqlite/file_contents.hpp"

namespace casty::sqlite {

streams::journal_contents contents_of(database& file) {
  return {.has_plain_events = file.number("SELECT 1 FROM entities WHERE name NOT LIKE 'casty.%' "
                                          "LIMIT 1") != 0};
}

}  // namespace casty::sqlite
