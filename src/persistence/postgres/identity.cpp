#include "persistence/postgres/identity.hpp"

#include <string>

#include "persistence/postgres/sql_text.hpp"

namespace casty::postgres {

detail::found_journal find_journal(connection& server, layout found) {
  if (found == layout::none) {
    return {};
  }
  const std::int64_t identity =
      found == layout::without_writers ? 0 : server.ask(select_identity).number(0, 0);
  return {.exists = true,
          .has_data = server.ask("SELECT EXISTS (SELECT FROM casty.entities)").truth(0, 0),
          .identity = static_cast<std::uint64_t>(identity)};
}

std::uint64_t store_identity(connection& server, std::uint64_t wanted) {
  const std::string insert = "INSERT INTO casty.writers VALUES('casty.identity', " +
                             std::to_string(wanted) + ") ON CONFLICT DO NOTHING;";
  try {
    return static_cast<std::uint64_t>(
        server.execute(begin_write() + insert + select_identity).back().number(0, 0));
  } catch (const refusal&) {
    return 0;  // each other write reports the reason
  }
}

}  // namespace casty::postgres
