#include "persistence/postgres/position_reader.hpp"

#include <cstdint>
#include <future>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "support/postgres_journals.hpp"

namespace {

using namespace support::pg;
using texts = std::vector<std::string>;

constexpr casty::postgres_options concurrent{.concurrent_appends = true};

texts entities_after(blocking_journal& journal, std::uint64_t position) {
  const casty::event_stream_page page = journal.read(position, 100);
  CHECK(page.status.detail == "");
  texts names;
  for (const casty::positioned_event& each : page.events) {
    names.push_back(each.entity);
  }
  return names;
}

TEST_CASE("persistence/postgres/position_reader: it waits at the position of an open append") {
  database db;
  blocking_journal slow = journal_at(db.conninfo, concurrent);
  blocking_journal journal = journal_at(db.conninfo);
  db.admin.on_each_event("IF NEW.position = 2 THEN PERFORM pg_advisory_xact_lock(1); END IF;");
  db.admin.run("SELECT pg_advisory_lock(1)");
  REQUIRE_FALSE(journal.persist("first", 0, entry(1)).failed());
  auto open = begin_persist(slow, "open", 0);
  db.admin.await_true("count(*) = 1 FROM pg_locks WHERE NOT granted");

  CHECK(journal.persist("later", 0, entry(1)).detail == "");
  CHECK(entities_after(journal, 0) == texts{"first"});
  CHECK(entities_after(journal, 1) == texts{});

  SUBCASE("that commits") {
    db.admin.run("SELECT pg_advisory_unlock(1)");
    CHECK(open.get().detail == "");
    CHECK(entities_after(journal, 1) == texts{"open", "later"});
  }
  SUBCASE("that is rolled back") {
    db.admin.run("SELECT pg_cancel_backend(pid) FROM pg_locks WHERE NOT granted");
    CHECK(open.get().failure == errc::unavailable);
    CHECK(entities_after(journal, 1) == texts{"later"});
  }
}

TEST_CASE("persistence/postgres/position_reader: it passes whole pages of claims") {
  const database db;
  blocking_journal journal = journal_at(db.conninfo, concurrent);
  REQUIRE_FALSE(journal.persist("casty.claims/a", 0, std::vector(250, entry(1).front())).failed());
  REQUIRE_FALSE(journal.persist("a", 0, entry(1)).failed());

  CHECK(entities_after(journal, 0) == texts{"a"});
}

TEST_CASE("persistence/postgres/position_reader: a user who may only select can read") {
  database db;
  REQUIRE_FALSE(journal_at(db.conninfo, concurrent).persist("a", 0, entry(1)).failed());
  db.admin.run(
      "GRANT USAGE ON SCHEMA casty TO teller; GRANT SELECT ON ALL TABLES IN SCHEMA casty TO teller;"
      "UPDATE casty.events SET position = 5");
  blocking_journal reader = journal_at(db.of_teller);

  CHECK(entities_after(reader, 0) == texts{"a"});
}

TEST_CASE("persistence/postgres/position_reader: a projection misses no event of eight writers") {
  constexpr std::uint64_t events_each = 60;
  constexpr std::size_t writer_count = 8;
  database db;
  const casty::journal journal = casty::postgres_journal(db.conninfo, concurrent);
  db.admin.on_each_event(
      "PERFORM pg_sleep(0.005 + NEW.position * 7 % 11 / 1000.0); "
      "IF NEW.position % 20 = 0 THEN RAISE 'rolled back'; END IF;");
  std::map<std::string, std::uint64_t> last_seen;
  std::uint64_t out_of_order = 0;
  std::promise<void> has_seen_all;
  casty::actor_system system({.workers = 1});
  system.spawn(casty::behaviors::project(casty::projection{
      .journal = journal,
      .offset = [] { return std::uint64_t{0}; },
      .on_event =
          casty::on_positioned_event<Entry>([&](const casty::event_position& at, const Entry& e) {
            if (at.entity == "end") {
              has_seen_all.set_value();
            } else if (e.number != ++last_seen[std::string(at.entity)]) {
              ++out_of_order;
            }
          }),
      .every = casty::duration::milliseconds(1)}));
  const auto write = [&db](const std::string& entity, std::uint64_t count) {
    blocking_journal writer = journal_at(db.conninfo);
    for (std::uint64_t last = 0; last < count; ++last) {
      (void)when_available([&] { return writer.persist(entity, last, entry(last + 1)); });
    }
  };

  std::vector<std::future<void>> writers(writer_count);
  for (std::size_t at = 0; at < writer_count; ++at) {
    writers[at] = std::async(std::launch::async, write, std::to_string(at), events_each);
  }
  for (std::future<void>& each : writers) {
    each.get();
  }
  write("end", 1);

  REQUIRE(has_seen_all.get_future().wait_for(std::chrono::seconds(60)) ==
          std::future_status::ready);
  CHECK(out_of_order == 0);
  for (std::size_t at = 0; at < writer_count; ++at) {
    CHECK(last_seen[std::to_string(at)] == events_each);
  }
}

}  // namespace
