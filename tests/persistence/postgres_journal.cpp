#include "casty/persistence/postgres_journal.hpp"

#include <signal.h>
#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/journal_conformance.hpp"
#include "persistence/postgres/connection.hpp"
#include "support/journal_writers.hpp"
#include "support/killed_counter.hpp"
#include "support/postgres_server.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

using casty::errc;
using casty::testkit::blocking_journal;

struct Noted {
  std::int64_t number = 0;
};

[[nodiscard]] std::vector<casty::stored_value> noted(std::int64_t number) {
  return {casty::stored_value::of(Noted{number})};
}

// Asks again as long as the connection is being made anew.
template <class Asks>
auto in_time(Asks ask) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  auto answer = ask();
  while (casty::detail::status_in(answer).failure == errc::unavailable &&
         std::chrono::steady_clock::now() < deadline) {
    answer = ask();
  }
  return answer;
}
casty::journal_status persist_in_time(blocking_journal& journal, std::uint64_t previous) {
  return in_time([&] { return journal.persist("a", previous, noted(1)); });
}
casty::event_page load_in_time(blocking_journal& journal) {
  return in_time([&] { return journal.load("a", 0); });
}

// Creates the tables and one event. A slow machine may need more than a short timeout for this.
void store_first_event(const std::string& conninfo) {
  blocking_journal journal(casty::postgres_journal(conninfo, {}));
  REQUIRE_FALSE(journal.persist("a", 0, noted(1)).failed());
}

// Suspends the processes of a server that serve clients or accept connections.
class standing_still {
 public:
  explicit standing_still(const std::string& conninfo) {
    casty::postgres::connection asked(conninfo, casty::duration::seconds(10));
    const auto clients = asked.ask(
        "SELECT pid FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND "
        "backend_type = 'client backend'");
    for (int row = 0; row < clients.count(); ++row) {
      pids_.push_back(static_cast<pid_t>(clients.number(row, 0)));
    }
    const auto file = asked.ask("SELECT pg_read_file('postmaster.pid')");
    pids_.push_back(static_cast<pid_t>(std::stol(std::string(file.text(0, 0)))));
    send(SIGSTOP);
  }
  standing_still(const standing_still&) = delete;
  standing_still& operator=(const standing_still&) = delete;
  ~standing_still() { send(SIGCONT); }

 private:
  void send(int signal) {
    for (const pid_t each : pids_) {
      ::kill(each, signal);
    }
  }

  std::vector<pid_t> pids_;
};

TEST_CASE("persistence/postgres_journal: it passes the conformance tests") {
  support::postgres_server server;
  for (const auto& [name, problem] :
       casty::testkit::check_journal([&] { return casty::postgres_journal(server.conninfo()); })) {
    INFO(name);
    CHECK(problem == "");
  }
  SUBCASE("of two processes that write to one entity the second is refused") {
    blocking_journal first(casty::postgres_journal(server.conninfo()));
    blocking_journal second(casty::postgres_journal(server.conninfo()));
    CHECK_FALSE(first.persist("shared", 0, noted(1)).failed());
    CHECK(second.persist("shared", 0, noted(2)).failure == errc::conflict);
    CHECK_FALSE(second.persist("shared", 1, noted(2)).failed());
    CHECK(first.persist("shared", 1, noted(3)).failure == errc::conflict);
    // Each reads the types that the other has written.
    CHECK(first.load("shared", 0).events.size() == 2);
  }
}

TEST_CASE("persistence/postgres_journal: it connects again after a restart of the server") {
  support::postgres_server server;
  blocking_journal journal(casty::postgres_journal(server.conninfo()));
  REQUIRE_FALSE(journal.persist("a", 0, noted(1)).failed());
  server.stop();
  CHECK(journal.persist("a", 1, noted(1)).failure == errc::unavailable);
  CHECK(journal.load("a", 0).status.failure == errc::unavailable);
  server.start();
  CHECK(persist_in_time(journal, 1).detail == "");
  CHECK(journal.load("a", 0).events.size() == 2);
}

TEST_CASE("persistence/postgres_journal: only the newest writer of a group may write") {
  support::postgres_server server;
  blocking_journal journal(casty::postgres_journal(server.conninfo()));
  support::check_writers(journal);
}

TEST_CASE("persistence/postgres_journal: claims are not among the entities and events") {
  support::postgres_server server;
  blocking_journal journal(casty::postgres_journal(server.conninfo()));
  support::check_hidden_claims(journal);
}

TEST_CASE("persistence/postgres_journal: appends of one commit succeed and fail one by one") {
  support::postgres_server server;
  blocking_journal journal(casty::postgres_journal(server.conninfo()));
  REQUIRE_FALSE(journal.persist("known", 0, noted(1)).failed());
  const auto append = [&](const char* entity, std::uint64_t previous, std::size_t events) {
    return journal.begin<casty::journal_status>([&, entity, previous, events](auto done) {
      journal.inner()->persist(entity, previous,
                               std::vector<casty::stored_value>(events, noted(2).front()), done);
    });
  };
  // The first operation occupies the journal, so the others are sent together.
  auto first = append("first", 0, 1);
  auto added = append("known", 1, 3);
  auto wrong = append("known", 1, 1);
  auto made = append("new", 0, 2);
  auto missing = append("absent", 4, 1);
  auto next = append("new", 2, 1);
  CHECK_FALSE(first.get().failed());
  CHECK_FALSE(added.get().failed());
  CHECK(wrong.get().failure == errc::conflict);
  CHECK_FALSE(made.get().failed());
  CHECK(missing.get().failure == errc::conflict);
  CHECK_FALSE(next.get().failed());
  CHECK(journal.load("known", 0).events.size() == 4);
  CHECK(journal.load("new", 0).events.size() == 3);
  CHECK(journal.load("absent", 0).last == 0);
}

TEST_CASE("persistence/postgres_journal: an exclusive journal refuses other processes") {
  support::postgres_server server;
  const casty::postgres_options alone{.exclusive = true};
  {
    const casty::journal first = casty::postgres_journal(server.conninfo(), alone);
    CHECK_THROWS_AS((void)casty::postgres_journal(server.conninfo(), alone), casty::error);
    CHECK_NOTHROW((void)casty::postgres_journal(server.conninfo()));
  }
  CHECK_NOTHROW((void)casty::postgres_journal(server.conninfo(), alone));
}

TEST_CASE("persistence/postgres_journal: it ends its own old session, which would hold the lock") {
  support::postgres_server server;
  const casty::postgres_options alone{.exclusive = true, .timeout = casty::duration::seconds(1)};
  store_first_event(server.conninfo());
  blocking_journal journal(casty::postgres_journal(server.conninfo(), alone));
  REQUIRE(load_in_time(journal).events.size() == 1);
  casty::postgres::connection other(server.conninfo(), casty::duration::seconds(10));
  other.execute("BEGIN; LOCK TABLE casty.events IN EXCLUSIVE MODE");

  // The server's process waits for the table, and does not see that its connection is given up.
  CHECK(journal.persist("a", 1, noted(2)).failure == errc::unavailable);
  CHECK(load_in_time(journal).status.detail == "");

  other.execute("COMMIT");
  CHECK(persist_in_time(journal, 1).detail == "");
}

TEST_CASE("persistence/postgres_journal: a user of the tables needs no right to create them") {
  support::postgres_server server;
  (void)casty::postgres_journal(server.conninfo());
  casty::postgres::connection owner(server.conninfo(), casty::duration::seconds(30));
  owner.execute(
      "CREATE ROLE teller LOGIN; GRANT USAGE ON SCHEMA casty TO teller;"
      "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA casty TO teller;"
      "GRANT USAGE ON ALL SEQUENCES IN SCHEMA casty TO teller");
  blocking_journal journal(casty::postgres_journal(server.conninfo() + " user=teller"));
  CHECK(journal.persist("a", 0, noted(1)).detail == "");
  CHECK(journal.save("a", {1, noted(1).front()}, 1).detail == "");
  CHECK(journal.load("a", 0).events.size() == 1);
}

TEST_CASE("persistence/postgres_journal: it continues after an error of the server") {
  support::postgres_server server;
  blocking_journal journal(casty::postgres_journal(server.conninfo()));
  REQUIRE_FALSE(journal.persist("a", 0, noted(1)).failed());
  casty::postgres::connection other(server.conninfo(), casty::duration::seconds(30));
  other.execute("ALTER TABLE casty.events RENAME TO hidden");
  CHECK(journal.load("a", 0).status.failed());
  other.execute("ALTER TABLE casty.hidden RENAME TO events");
  CHECK(journal.persist("a", 1, noted(2)).detail == "");
  CHECK(journal.load("a", 0).events.size() == 2);
}

TEST_CASE(
    "persistence/postgres_journal: a server that does not respond ends the wait with a timeout") {
  support::postgres_server server;
  const casty::postgres_options impatient{.group_max = 1, .timeout = casty::duration::seconds(1)};
  store_first_event(server.conninfo());
  {
    blocking_journal journal(casty::postgres_journal(server.conninfo(), impatient));
    REQUIRE(load_in_time(journal).events.size() == 1);
    {
      const standing_still still(server.conninfo());
      const casty::journal_status status = journal.persist("a", 1, noted(2));
      CHECK(status.failure == errc::unavailable);
      CHECK(status.detail.find("the server has not responded for 1000 ms") != std::string::npos);
      CHECK(journal.load("a", 0).status.failure == errc::unavailable);
    }
    // The suspended server may have stored the event nevertheless.
    (void)persist_in_time(journal, 1);
    CHECK(load_in_time(journal).events.size() == 2);
  }
  SUBCASE("nor by the end of a journal that has much to do") {
    auto journal = std::make_optional(casty::postgres_journal(server.conninfo(), impatient));
    const standing_still still(server.conninfo());
    for (std::uint64_t each = 0; each < 100'000; ++each) {
      (*journal)->persist("b", each, noted(1), casty::ignored);
    }
    journal.reset();  // the server stays suspended: a timeout for each request would take a day
  }
}

TEST_CASE(
    "persistence/postgres_journal: a process killed at any moment has kept all acknowledged "
    "events") {
  support::postgres_server server;
  // Its own: what a killed process has sent is done, or not, before the next one reads.
  support::kill_again_and_again(
      [&] { return casty::postgres_journal(server.conninfo(), {.exclusive = true}); });
}

TEST_CASE("persistence/postgres_journal: an unreachable server is reported at once") {
  try {
    (void)casty::postgres_journal("host=/nowhere/at/all");
    FAIL("there is a server");
  } catch (const casty::error& failed) {
    CHECK(failed.code() == errc::unavailable);
    CHECK(std::string(failed.what()).find("/nowhere/at/all") != std::string::npos);
  }
}

TEST_CASE("persistence/postgres_journal: errors do not repeat a mistyped connection string") {
  for (const char* mistyped :
       {"host=/nowhere password=sesame street", "host=/nowhere passwrd=sesame", "sesame",
        "postgres//teller:sesame@127.0.0.1/bank", "postgresql://teller:sesame@[::1/bank",
        "postgresql://teller:open@sesame@127.0.0.1:1/bank", "postgresql://teller:sesame/a@host/b",
        "postgresql://127.0.0.1:1/sesame@host", "host=127.0.0.1 port=sesame",
        "host=/nowhere sslmode= password=sesame"}) {
    CAPTURE(mistyped);
    std::string reason;
    try {
      (void)casty::postgres_journal(mistyped);
    } catch (const casty::error& failed) {
      reason = failed.what();
    }
    CHECK(reason.find("the connection string is not valid") != std::string::npos);
    CHECK(reason.find("sesame") == std::string::npos);
  }
}

}  // namespace
