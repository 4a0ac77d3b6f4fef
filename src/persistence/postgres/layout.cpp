#include "persistence/postgres/layout.hpp"

#include <string>

#include "journal_sql.hpp"
#include "persistence/postgres/sql_text.hpp"

namespace casty::postgres {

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

bool find_append_functions(connection& server) {
  return server
      .ask(
          "SELECT has_function_privilege(to_regproc('casty.lock_appends'), 'EXECUTE') AND "
          "has_function_privilege(to_regproc('casty.append_locked'), 'EXECUTE')")
      .truth(0, 0);
}

bool find_times(connection& server) {
  return server
      .ask(
          "SELECT has_function_privilege(to_regproc('casty.append_timed'), 'EXECUTE') AND EXISTS "
          "(SELECT FROM pg_attribute WHERE attrelid = to_regclass('casty.events') AND "
          "attname = 'committed_at')")
      .truth(0, 0);
}

// - Appends would queue behind a change that waits for a dump or a vacuum. So all holders of locks
//   on the table must be writers, whose transactions are short.
// - Logical replication stops at a column that its subscriber lacks.
bool try_adding_times(connection& server) {
  const char* const is_possible =
      "SELECT EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('casty.events') AND "
      "pg_has_role(relowner, 'USAGE')) AND NOT current_setting('transaction_read_only')::boolean "
      "AND NOT EXISTS (SELECT FROM pg_publication_tables WHERE schemaname = 'casty' AND "
      "tablename = 'events') AND NOT EXISTS (SELECT FROM pg_locks JOIN pg_database ON "
      "pg_database.oid = database WHERE datname = current_database() AND relation = "
      "to_regclass('casty.events') GROUP BY pid HAVING NOT bool_or(mode = 'RowExclusiveLock'))";
  try {
    if (!server.ask(is_possible).truth(0, 0)) {
      return false;
    }
    server.execute(journal_sql, work_length::lengthy);
  } catch (const refusal&) {
    return true;
  }
  return true;
}

layout create_tables(connection& server, layout found) {
  try {
    server.execute(journal_sql, work_length::lengthy);
  } catch (const refusal& refused) {
    if (find_layout(server) == found) {  // otherwise, another user was faster
      throw failure(
          refused.code(),
          std::string(found == layout::none
                          ? "the tables of the journal do not exist, and cannot be created"
                          : "sharding and concurrent_appends need layout 2 of the journal, and the "
                            "upgrade from layout 1 has failed") +
              "; " + std::string(script_remedy) + "; the reason: " + reason_of(refused),
          false);
    }
  }
  return find_layout(server);
}

// Only the owner can change the tables. Another start tries again if they are locked.
void end_sampling(connection& server) {
  const char* const is_due =
      "SELECT EXISTS (SELECT FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid WHERE "
      "attrelid = 'casty.events'::regclass AND attname = 'bytes' AND attstattarget IS DISTINCT "
      "FROM 0 AND pg_has_role(relowner, 'USAGE') AND NOT pg_is_in_recovery())";
  if (!server.ask(is_due).truth(0, 0)) {
    return;
  }
  try {
    server.execute(journal_sql, work_length::lengthy);
  } catch (const refusal&) {
    return;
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
