#include "persistence/postgres/write_batch.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/postgres_journals.hpp"

namespace {

using namespace support::pg;

// Writes without pauses: large events, many small ones, snapshots and new epochs.
[[noreturn]] void write_for_ever(const std::string& conninfo) {
  try {
    blocking_journal journal = journal_at(conninfo, {.group_max = 5000});
    for (std::uint64_t last = 0;; ++last) {
      for (int each = 0; each < 200; ++each) {
        journal.inner()->persist("busy " + std::to_string(each), last,
                                 entry(last + 1, each < 5 ? 100'000 : 0), casty::ignored);
      }
      journal.inner()->save_snapshot("busy 0", {last, entry(1).front()}, 1, casty::ignored);
      journal.inner()->read(0, 100, casty::ignored);
      if (journal.admit({"busy", last}).failed()) {
        break;
      }
    }
  } catch (const std::exception&) {
    std::_Exit(2);
  }
  std::_Exit(1);
}

class busy_process {
 public:
  explicit busy_process(const std::string& conninfo) : pid_(::fork()) {
    if (pid_ == 0) {
      write_for_ever(conninfo);
    }
  }
  busy_process(const busy_process&) = delete;
  busy_process& operator=(const busy_process&) = delete;
  ~busy_process() {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }

  [[nodiscard]] pid_t pid() const noexcept { return pid_; }

 private:
  pid_t pid_;
};

TEST_CASE("persistence/postgres/write_batch: a suspended process never blocks another one") {
  const char* const chosen = std::getenv("CASTY_PAUSES");  // NOLINT(concurrency-mt-unsafe)
  const std::uint64_t pauses = chosen == nullptr ? 30 : std::strtoull(chosen, nullptr, 10);
  for (const bool is_concurrent : {false, true}) {
    database db;
    (void)casty::postgres_journal(db.conninfo, {.concurrent_appends = is_concurrent});
    const busy_process busy(db.conninfo);
    blocking_journal journal = journal_at(db.conninfo);
    db.admin.await_true("EXISTS (SELECT FROM casty.writers)");
    std::mt19937 random(1);

    for (std::uint64_t last = 0; last < pauses; ++last) {
      db.admin.run("SELECT pg_sleep(" + std::to_string(random() % 20'000) + " / 1e6)");
      const suspension paused(busy.pid());
      int status = 0;
      REQUIRE(::waitpid(busy.pid(), &status, WUNTRACED) == busy.pid());
      REQUIRE(WIFSTOPPED(status));

      REQUIRE(journal.admit({"other", last}).detail == "");  // needs the exclusive lock
      REQUIRE(journal.persist("other", last, entry(last + 1)).detail == "");
    }
  }
}

TEST_CASE("persistence/postgres/write_batch: the writes of one entity keep their order") {
  for (const bool is_concurrent : {false, true}) {
    const database db;
    blocking_journal journal = journal_at(db.conninfo, {.concurrent_appends = is_concurrent});

    for (std::uint64_t last = 0; last < 200; ++last) {
      journal.inner()->delete_to("a", last + 1, casty::ignored);  // before that event exists
      journal.inner()->persist("a", last, entry(last + 1), casty::ignored);
      journal.inner()->save_snapshot("a", {1, entry(last + 1).front()}, 1, casty::ignored);
    }

    const casty::event_page page = journal.load("a", 0);
    CHECK(page.first == 200);
    CHECK(page.last == 200);
    CHECK(journal.snapshot("a").newest->state.bytes == entry(200).front().bytes);
  }
}

TEST_CASE("persistence/postgres/write_batch: names stay text, whatever the server's settings") {
  database db;
  db.admin.run("ALTER DATABASE " + db.name + " SET standard_conforming_strings = off");
  blocking_journal journal = journal_at(db.conninfo);
  const std::string name =
      std::string("$$}'; DROP TABLE casty.events; --\\x,\"NULL") + '\0' + "\xff";
  const casty::stored_type type({name, 1, name});

  CHECK(journal.admit({name, 1}).detail == "");
  CHECK(journal.persist_as({name, 1}, name, 0, {{type, {}}}).detail == "");

  CHECK(journal.entities("", 10).entities == std::vector{name});
  CHECK(journal_at(db.conninfo).load(name, 0).events.at(0).type == type);
}

TEST_CASE(
    "persistence/postgres/write_batch: a write beyond the limit is refused before it is sent") {
  const database db;
  blocking_journal journal = journal_at(db.conninfo);
  std::vector<casty::stored_value> events = entry(1);
  events.front().bytes.resize(250'000'000);

  const casty::journal_status status = journal.persist("a", 0, std::move(events));

  CHECK(status.failure == errc::bad_argument);
  CHECK(has(status.detail, "PostgreSQL takes up to 250000000"));
  CHECK(journal.persist("a", 0, entry(1)).detail == "");
}

TEST_CASE("persistence/postgres/write_batch: a large write is stored, and does not delay the end") {
  database db;
  std::optional journal =
      casty::postgres_journal(db.conninfo, {.timeout = casty::duration::seconds(3600)});
  blocking_journal caller(casty::in_memory_journal());
  const std::vector<casty::stored_value> large = entry(1, 6'000'000);
  const auto write = [&](const char* entity) {
    return caller.begin<casty::journal_status>(
        [&](auto done) { (*journal)->persist(entity, 0, large, std::move(done)); });
  };
  CHECK(write("a").get().detail == "");
  {
    const suspension silent(db.admin.journal_pid());
    auto stuck = write("b");
    journal.reset();
    CHECK(stuck.get().failure == errc::unavailable);
  }

  CHECK((journal_at(db.conninfo).load("a", 0).events.at(0).bytes == large.front().bytes));
}

TEST_CASE("persistence/postgres/write_batch: a transaction has few results and few bytes") {
  const auto transactions_for = [](std::size_t count, bool is_one_entity, std::size_t bytes) {
    std::vector<casty::detail::append_request> requests;
    requests.reserve(count);
    casty::postgres::write_planner planner;
    std::uint64_t last = 0;
    for (std::size_t at = 0; at < count; ++at) {
      requests.push_back({std::to_string(is_one_entity ? 0 : at), 0, entry(1, bytes)});
      last = planner.transaction_of(&requests.back());
    }
    return last + 1;
  };

  CHECK(transactions_for(2048, false, 0) == 1);
  CHECK(transactions_for(2049, false, 0) == 2);
  CHECK(transactions_for(24, true, 0) == 1);
  CHECK(transactions_for(49, true, 0) == 3);
  CHECK(transactions_for(3, false, 1'500'000) == 2);
  CHECK(transactions_for(2, false, 5'000'000) == 2);
}

TEST_CASE("persistence/postgres/write_batch: writes do not scan tables that were analyzed small") {
  database db;
  const auto write = [&](const std::string& prefix) {
    blocking_journal journal = journal_at(db.conninfo);
    for (int each = 0; each < 20; ++each) {
      const std::string name = prefix + std::to_string(each);
      REQUIRE(journal.admit({name, 1}).detail == "");
      REQUIRE(journal.persist_as({name, 1}, name, 0, entry(1)).detail == "");
      REQUIRE(journal.save(name, {1, entry(1).front()}, 1).detail == "");
    }
  };
  // A session reports its counters at its end, at the latest.
  const auto scans_after = [&](const std::string& snapshots) {
    db.admin.end_journal_sessions();
    db.admin.await_true("pg_stat_get_tuples_inserted('casty.snapshots'::regclass) = " + snapshots);
    return db.admin.run("SELECT sum(seq_scan) FROM pg_stat_user_tables WHERE relname <> 'layout'");
  };
  write("a");
  db.admin.run("ANALYZE casty.entities, casty.writers, casty.snapshots, casty.types");
  const std::string before = scans_after("20");

  write("b");

  CHECK(scans_after("40") == before);
}

TEST_CASE("persistence/postgres/write_batch: no event or snapshot is in the text of a statement") {
  database db;
  blocking_journal journal = journal_at(db.conninfo);
  // The server logs this text after an error, and shows it in pg_stat_activity.
  db.admin.run("CREATE TABLE public.texts(text text)");
  db.admin.on_each_event("INSERT INTO public.texts VALUES (current_query());");
  db.admin.run(
      "CREATE FUNCTION public.keep_text() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
      "INSERT INTO public.texts VALUES (current_query()); RETURN NEW; END $$;"
      "CREATE TRIGGER keeps BEFORE INSERT ON casty.snapshots FOR EACH ROW "
      "EXECUTE FUNCTION public.keep_text()");
  std::vector<casty::stored_value> secret = entry(1);
  secret.front().bytes.assign(8, std::byte{0xab});

  REQUIRE(journal.persist("a", 0, secret).detail == "");
  journal.inner()->save_snapshot("a", {1, secret.front()}, 1, casty::ignored);

  CHECK(journal.snapshot("a").newest->state.bytes == secret.front().bytes);
  CHECK(journal.load("a", 0).events.at(0).bytes == secret.front().bytes);
  CHECK(db.admin.run("SELECT count(*) FROM public.texts") == "2");
  CHECK(db.admin.run("SELECT count(*) FROM public.texts WHERE text LIKE '%abababab%'") == "0");
}

}  // namespace
