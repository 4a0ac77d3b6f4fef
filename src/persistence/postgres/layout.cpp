#include "persistence/postgres/layout.hpp"

#include <string>

#include "journal_sql.hpp"
#include "persistence/postgres/sql_text.hpp"

namespace casty::postgres {

namespace {

// Appends would queue behind a change of the table that waits for a dump, a vacuum or a long write.
// So this block first waits, without a lock, for the transactions that use the events now. It
// ignores a transaction with the lock of journal.sql, for which the script waits by itself.
constexpr const char* await_transactions_sql = R"(DO $$
  DECLARE
    holders text[];
  BEGIN
    FOR attempt IN 1..10 LOOP
      holders := ARRAY(
        SELECT virtualtransaction FROM pg_locks JOIN pg_database ON pg_database.oid = database
          WHERE datname = current_database()
            AND (holders IS NULL OR virtualtransaction = ANY(holders))
          GROUP BY virtualtransaction
          HAVING bool_or(relation = 'casty.events'::regclass)
            AND NOT bool_or(locktype = 'advisory'
                            AND (classid::bigint << 32) + objid::bigint = 7161121870142));
      IF holders = '{}' THEN
        RETURN;
      END IF;
      PERFORM pg_sleep(0.05);
    END LOOP;
    RAISE lock_not_available USING MESSAGE = 'a long transaction uses the table casty.events';
  END
$$)";

// The reason not to run journal.sql; empty if there is none.
[[nodiscard]] std::string obstacle_to_script(connection& server) {
  const rows found = server.ask(
      "SELECT EXISTS (SELECT FROM pg_publication_tables WHERE schemaname = 'casty' AND tablename "
      "IN ('layout', 'types', 'entities', 'events', 'snapshots', 'writers')), "
      "current_setting('transaction_read_only')::boolean, "
      "(SELECT pg_has_role(relowner, 'USAGE') FROM pg_class "
      "WHERE oid = to_regclass('casty.events'))");
  if (found.truth(0, 0)) {
    return "the tables are in a publication, and logical replication stops at a column that a "
           "subscriber lacks, so run the script on each subscriber first";
  }
  if (found.truth(0, 1)) {
    return "the connection is read-only";
  }
  return found.truth(0, 2) ? "" : "the user does not own the tables";
}

}  // namespace

layout layout_of(std::int64_t stored) {
  if (stored < 0 || stored > static_cast<std::int64_t>(layout::shared_appends)) {
    throw failure(errc::unavailable,
                  "the journal in the schema casty was written by a newer version of casty", true);
  }
  return static_cast<layout>(stored);
}

// All tables are created in one transaction. If they exist, the user needs no right to create them.
layout find_layout(connection& server) {
  if (!server.ask("SELECT to_regclass('casty.layout') IS NOT NULL").truth(0, 0)) {
    return layout::none;
  }
  return layout_of(server.ask(("SELECT " + std::string(stored_layout)).c_str()).number(0, 0));
}

// The script is one transaction, so its newest parts stand for the others.
bool are_tables_current(connection& server) {
  return server
      .ask(
          "SELECT has_function_privilege(to_regproc('casty.lock_appends'), 'EXECUTE') AND "
          "has_function_privilege(to_regproc('casty.append_timed'), 'EXECUTE') AND EXISTS "
          "(SELECT FROM pg_attribute WHERE attrelid = to_regclass('casty.events') AND "
          "attname = 'committed_at')")
      .truth(0, 0);
}

std::string upgrade_tables(connection& server) {
  std::string obstacle = obstacle_to_script(server);
  if (obstacle.empty()) {
    try {
      server.execute(await_transactions_sql);
      server.execute(journal_sql, work_length::lengthy);
    } catch (const refusal& refused) {
      obstacle = reason_of(refused);
    }
  }
  if (obstacle.empty() || are_tables_current(server)) {  // another user may have been faster
    return {};
  }
  return "writes need an upgrade of the tables of the journal, which this process cannot make; " +
         std::string(script_remedy) + "; the reason: " + obstacle;
}

void create_tables(connection& server) {
  try {
    server.execute(journal_sql, work_length::lengthy);
  } catch (const refusal& refused) {
    if (find_layout(server) == layout::none) {  // otherwise, another user was faster
      throw failure(refused.code(),
                    "the tables of the journal do not exist, and cannot be created; " +
                        std::string(script_remedy) + "; the reason: " + reason_of(refused),
                    false);
    }
  }
}

// The lock waits for the appends that follow the former layout.
void switch_layout(connection& server, layout wanted) {
  const std::string update =
      "UPDATE casty.layout SET version = " + std::to_string(static_cast<int>(wanted));
  try {
    server.execute(begin_write(lock_appends) + update);
  } catch (const refusal& refused) {
    throw failure(refused.code(),
                  "concurrent_appends cannot be changed; as the owner of the schema casty, run on "
                  "the primary server: ALTER TABLE casty.layout REPLICA IDENTITY FULL; " +
                      update + "; the reason: " + reason_of(refused),
                  false);
  }
}

}  // namespace casty::postgres
