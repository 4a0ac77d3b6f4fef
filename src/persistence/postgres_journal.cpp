#include "casty/persistence/postgres_journal.hpp"

#include <memory>
#include <utility>

#include "persistence/claim_lister.hpp"
#include "persistence/fenced_snapshots.hpp"
#include "persistence/grouped_journal.hpp"
#include "persistence/postgres/open_journal.hpp"
#include "persistence/postgres/store.hpp"

namespace casty {

namespace {

class server_journal final : public detail::grouped_journal<postgres::store>,
                             public detail::claim_lister,
                             public detail::fenced_snapshots {
 public:
  using grouped_journal::grouped_journal;

  void save_snapshot_as(const journal_writer& admitted, std::string_view entity,
                        stored_snapshot snapshot, std::uint32_t keep,
                        reply_to<journal_status> done) override {
    writer().put(std::move(done),
                 detail::save_request{std::string(entity), std::move(snapshot), keep, admitted});
  }
  void list_claims(reply_to<entity_page> done) override {
    writer().put(std::move(done), postgres::claims_request{});
  }
};

}  // namespace

journal postgres_journal(const std::string& conninfo, const postgres_options& options) {
  if (options.timeout <= duration()) {
    throw error(errc::bad_argument, "postgres_options.timeout must be positive");
  }
  return journal(std::make_shared<server_journal>(options.group_max, conninfo, options, nullptr));
}

journal postgres::open_storage(const std::string& conninfo, storage_opening& opening) {
  const postgres_options options;
  return journal(std::make_shared<server_journal>(options.group_max, conninfo, options, &opening));
}

}  // namespace casty
