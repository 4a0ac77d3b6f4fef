#include "persistence/postgres/exclusive_lock.hpp"

#include <algorithm>
#include <random>
#include <string_view>

namespace casty::postgres {

namespace {

constexpr std::string_view lost_lock_text =
    "the session has lost the lock of postgres_options.exclusive; connect without a proxy";

// All releases use this key, so that they exclude each other.
constexpr std::int64_t lock_key = 7161121870144;
// Above the keys of casty, and those that programs usually choose.
constexpr std::int64_t marks_min = std::int64_t{1} << 62U;

// The SQL that applies one of PostgreSQL's advisory lock functions to the key.
[[nodiscard]] std::string lock_call(const std::string& function) {
  return function + '(' + std::to_string(lock_key) + ')';
}

[[nodiscard]] std::int64_t serving_pid(connection& server) {
  return server.ask("SELECT pg_backend_pid()").number(0, 0);
}

// A pooler in transaction mode gives the same session to another client, or another one to this
// client.
[[nodiscard]] bool shares_sessions(connection& server, const std::string& conninfo,
                                   const wait_limit& limit) {
  const std::int64_t first = serving_pid(server);
  if (first == server.announced_pid()) {
    return false;
  }
  try {
    connection other(conninfo, limit.with_timeout(std::min(limit.timeout(), duration::seconds(2))));
    for (int each = 0; each < 8; ++each) {
      if (serving_pid(other) == first || serving_pid(server) != first) {
        return true;
      }
    }
  } catch (const failure&) {
    if (!server.is_good()) {  // otherwise, the pool has no second session
      throw;
    }
  }
  return false;
}

}  // namespace

void exclusive_lock::take(connection& server, const std::string& conninfo,
                          const wait_limit& limit) {
  if (shares_sessions(server, conninfo, limit)) {
    throw failure(errc::bad_argument,
                  "postgres_options.exclusive needs a session of its own, but a pooler shares the "
                  "sessions; connect directly, or use pool_mode = session",
                  false);
  }
  mark_session(server);
  // The server must notice a machine that has failed, to release its lock.
  server.execute(
      "SET tcp_keepalives_idle = 5; SET tcp_keepalives_interval = 2; SET tcp_keepalives_count = 3; "
      "SET tcp_user_timeout = 11000; "
      "SELECT set_config(name, '0', false) FROM pg_settings WHERE name = 'idle_session_timeout'");
  // Shorter than the timeout of the journal, which would end the connection.
  const std::int64_t timeout_ms =
      std::min<std::int64_t>(5000, (limit.timeout().count() / 1'000'000 * 3 / 4) + 1);
  try {
    server.execute("SET LOCAL lock_timeout = " + std::to_string(timeout_ms) + "; SELECT " +
                   lock_call("pg_advisory_lock"));
  } catch (const refusal&) {
    throw failure(errc::unavailable, "this or another process has the journal in the schema casty",
                  false);
  }
}

// Reading `pg_locks` would briefly block all locking in the server. So the expression releases the
// lock, which shows whether the session held it, and takes it again. Meanwhile, the transaction's
// lock of the same number keeps other sessions out. Plain SQL cannot raise an error, but the cast
// fails with one that quotes the text.
std::string exclusive_lock::check_expression() {
  return "(CASE WHEN CASE WHEN NOT " + lock_call("pg_try_advisory_xact_lock") +
         " THEN false WHEN " + lock_call("pg_advisory_unlock") + " THEN " +
         lock_call("pg_try_advisory_lock") + " END THEN 'true' ELSE '" +
         std::string(lost_lock_text) + "' END)::boolean";
}

bool exclusive_lock::is_lost(const refusal& refused) noexcept {
  return std::string_view(refused.what()).find(lost_lock_text) != std::string_view::npos;
}

// The server may not have noticed that a connection was lost. Its process then keeps the lock of
// this journal, or waits for it. A process number does not identify that session, because a pooler
// gives the process to its next client. But the pooler first releases all locks, including the
// mark. In case it does not, each journal removes the marks that it inherits.
void exclusive_lock::mark_session(connection& server) {
  server.execute("SELECT pg_advisory_unlock_all()");
  if (mark_ == 0) {
    std::random_device random;
    mark_ = std::uniform_int_distribution<std::int64_t>(marks_min)(random);
  } else {
    (void)server.ask(
        "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND "
        "objsubid = 1 AND (classid::bigint << 32) + objid::bigint = $1",
        parameters().add(mark_));
  }
  server.execute("SELECT pg_advisory_lock_shared(" + std::to_string(mark_) + ')');
}

}  // namespace casty::postgres
