#include "casty/persistence/postgres_journal.hpp"

#include <memory>

#include "persistence/grouped_journal.hpp"
#include "persistence/postgres/store.hpp"

namespace casty {

journal postgres_journal(const std::string& conninfo, const postgres_options& given) {
  postgres_options options = given;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  if (given.patience != postgres_options().patience) {
    options.timeout = given.patience;
  }
#pragma GCC diagnostic pop
  if (options.timeout <= duration()) {
    throw error(errc::bad_argument, "postgres_options.timeout must be positive");
  }
  return journal(std::make_shared<detail::grouped_journal<postgres::store>>(options.group_max,
                                                                            conninfo, options));
}

}  // namespace casty
