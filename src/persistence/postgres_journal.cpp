#include "casty/persistence/postgres_journal.hpp"

#include <memory>
#include <utility>

#include "persistence/claim_lister.hpp"
#include "persistence/fenced_snapshots.hpp"
#include "persistence/grouped_journal.hpp"
#include "persistence/postgres/connection.hpp"
#include "persistence/postgres/libpq.hpp"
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
  return journal(std::make_shared<server_journal>(options.group_max, conninfo, options, false));
}

journal postgres::open_storage(const std::string& conninfo) {
  const postgres_options options;
  return journal(std::make_shared<server_journal>(options.group_max, conninfo, options, true));
}

// Any role sees the processes in these two views. A backup and a logical subscriber are no standby.
bool postgres::has_only_asynchronous_standbys(const std::string& conninfo) try {
  connection server(conninfo, duration::seconds(2));
  return server
      .ask(
          "SELECT (current_setting('synchronous_standby_names') = '' OR "
          "current_setting('synchronous_commit') IN ('off', 'local')) AND EXISTS (SELECT FROM "
          "pg_stat_replication WHERE application_name <> 'pg_basebackup' AND pid NOT IN (SELECT "
          "active_pid FROM pg_replication_slots WHERE slot_type = 'logical' AND active))")
      .truth(0, 0);
} catch (const error&) {
  return false;
}

void postgres::require_libpq() { (void)libpq(); }

}  // namespace casty
