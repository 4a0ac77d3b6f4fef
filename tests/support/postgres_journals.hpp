/// @file
/// Databases for tests of the PostgreSQL journal, and the administrator who prepares their faults.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <csignal>
#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence/postgres_journal.hpp"
#include "casty/testkit/journal_conformance.hpp"
#include "persistence/postgres/connection.hpp"
#include "support/journal_writers.hpp"
#include "support/postgres_server.hpp"
#include "testkit/blocking_journal.hpp"

namespace support::pg {

using casty::errc;
using casty::testkit::blocking_journal;

struct Entry {
  std::uint64_t number = 0;
  std::string filling = {};
};

[[nodiscard]] inline std::vector<casty::stored_value> entry(std::uint64_t number,
                                                            std::size_t bytes = 0) {
  return {casty::stored_value::of(Entry{number, std::string(bytes, 'x')})};
}

[[nodiscard]] inline bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

/// Repeats a condition until it holds. Only a test that hangs reaches the deadline.
inline void await(const std::function<bool()>& holds) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!holds()) {
    if (std::chrono::steady_clock::now() > deadline) {
      throw std::runtime_error("the condition has not become true");
    }
  }
}

/// Repeats an operation while the journal is unavailable.
template <class Ask>
[[nodiscard]] auto when_available(const Ask& ask) {
  decltype(ask()) reply;
  await([&] { return casty::detail::status_in(reply = ask()).failure != errc::unavailable; });
  return reply;
}

[[nodiscard]] inline blocking_journal journal_at(const std::string& conninfo,
                                                 const casty::postgres_options& options = {}) {
  return blocking_journal(casty::postgres_journal(conninfo, options));
}

/// The text of the error with which opening fails; empty if it succeeds.
[[nodiscard]] inline std::string refusal_at(const std::string& conninfo,
                                            const casty::postgres_options& options = {}) {
  try {
    (void)casty::postgres_journal(conninfo, options);
  } catch (const casty::error& failed) {
    return failed.what();
  }
  return {};
}

[[nodiscard]] inline casty::future<casty::journal_status> begin_persist(blocking_journal& journal,
                                                                        const std::string& entity,
                                                                        std::uint64_t previous,
                                                                        std::size_t bytes = 0) {
  return journal.begin<casty::journal_status>([&](auto done) {
    journal.inner()->persist(entity, previous, entry(previous + 1, bytes), std::move(done));
  });
}

/// Runs the conformance tests, and those of writers.
inline void check_conformance(const std::string& conninfo, const casty::postgres_options& options) {
  for (const auto& each :
       casty::testkit::check_journal([&] { return casty::postgres_journal(conninfo, options); })) {
    const auto& [name, problem] = each;
    const std::string failure = problem.empty() ? "" : std::string(name) + ": " + problem;
    CHECK(failure == "");
  }
  blocking_journal journal = journal_at(conninfo, options);
  check_writers(journal);
  check_fenced_snapshots(journal);
}

/// A session of the superuser.
class administrator {
 public:
  explicit administrator(const std::string& conninfo)
      : session_(conninfo, casty::duration::seconds(60)) {}

  /// Returns the first value of the last result, or an empty text.
  std::string run(const std::string& sql) {
    const std::vector<casty::postgres::rows> results = session_.send_message(sql);
    return results.empty() || results.back().count() == 0 ? ""
                                                          : std::string(results.back().text(0, 0));
  }
  void await_true(const std::string& condition) {
    await([&] { return run("SELECT pg_sleep(0.002); SELECT " + condition) == "t"; });
  }
  /// Lets the journal run this PL/pgSQL for each new event, which is `NEW`.
  void on_each_event(const std::string& body) {
    run("CREATE FUNCTION on_event() RETURNS trigger AS $$ BEGIN " + body +
        " RETURN NEW; END $$ LANGUAGE plpgsql; CREATE TRIGGER on_event AFTER INSERT ON "
        "casty.events FOR EACH ROW EXECUTE FUNCTION on_event()");
  }
  /// Gives the user `teller` the rights of docs/postgresql.md.
  void grant_documented_rights() {
    run("GRANT USAGE ON SCHEMA casty TO teller;"
        "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA casty TO teller;"
        "GRANT USAGE ON ALL SEQUENCES IN SCHEMA casty TO teller");
  }
  /// Of the only journal in this database.
  [[nodiscard]] pid_t journal_pid() {
    await_true("count(*) = 1 " + of_journals);
    return std::stoi(run("SELECT pid " + of_journals));
  }
  void end_journal_sessions() {
    run("SELECT pg_terminate_backend(pid) " + of_journals);
    await_true("count(*) = 0 " + of_journals);
  }

 private:
  // The name keeps other administrators out.
  inline static const std::string of_journals =
      "FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'casty' AND "
      "pid <> pg_backend_pid()";

  // Statements such as CREATE DATABASE must be alone in their message.
  struct unlimited_connection : casty::postgres::connection {
    using connection::connection;
    using connection::send_message;
  };

  unlimited_connection session_;
};

/// An empty database on a server that all tests share. The user `teller` has no rights in it.
struct database {
  [[nodiscard]] static const postgres_server& server() {
    static const postgres_server shared;
    return shared;
  }
  [[nodiscard]] static std::string create() {
    static int count = 0;
    administrator creator(server().conninfo());
    if (count == 0) {
      creator.run("CREATE ROLE teller LOGIN");
    }
    std::string created = "test_" + std::to_string(++count);
    creator.run("CREATE DATABASE " + created);
    return created;
  }

  std::string name = create();
  std::string conninfo = server().conninfo() + " dbname=" + name;
  std::string of_teller = conninfo + " user=teller";
  administrator admin{conninfo + " application_name=admin"};
};

/// Suspends a process for the time of this object.
class suspension {
 public:
  explicit suspension(pid_t process) noexcept : process_(process) { ::kill(process_, SIGSTOP); }
  suspension(const suspension&) = delete;
  suspension& operator=(const suspension&) = delete;
  ~suspension() { ::kill(process_, SIGCONT); }

 private:
  pid_t process_;
};

}  // namespace support::pg
