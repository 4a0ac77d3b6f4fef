// Opens copies of the files that earlier releases have written, and continues them.
#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <mutex>
#include <regex>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/core/detail/fencing_token.hpp"
#include "ddata/shard/shard_log.hpp"
#include "persistence/detail/applied_requests.hpp"
#include "release_folders.hpp"
#include "sharding/storage/journal_claims.hpp"
#include "stored_node.hpp"
#include "support/folder.hpp"
#include "support/source_path.hpp"
#include "testkit/blocking_journal.hpp"
#include "wallet.hpp"

#ifdef CASTY_POSTGRES_BIN
#include <libpq-fe.h>

#include "support/postgres_server.hpp"
#endif

namespace {

using casty::testkit::blocking_journal;
using texts = std::vector<std::string>;

constexpr casty::duration timeout = casty::duration::seconds(60);  // only ends a test that hangs

#ifdef CASTY_POSTGRES_BIN
// Replaces the journal of a server that all tests share, and returns its connection string.
std::string restore_dump(const std::string& path) {
  static const support::postgres_server server;
  const std::unique_ptr<PGconn, void (*)(PGconn*)> connection(
      PQconnectdb(server.conninfo().c_str()), PQfinish);
  const std::string sql =
      "SET client_min_messages = warning; DROP SCHEMA IF EXISTS casty, casty_cluster CASCADE;" +
      support::folder::text_of(path);
  PQclear(PQexec(connection.get(), sql.c_str()));
  REQUIRE(std::string(PQerrorMessage(connection.get())) == "");
  return server.conninfo();
}
#endif

// Calls `check` with a copy of each journal `name` of all releases, and with its original path.
template <class Check>
void for_each_journal(const std::string& name, const Check& check) {
  const auto files = releases::stored_files(name + ".sqlite");
  CHECK(files.size() >= 7);
  for (const std::filesystem::path& path : files) {
    INFO(path.string());
    const support::folder folder;
    std::filesystem::copy(path, folder.file("journal"));
    check(folder.file("journal"), path);
  }
#ifdef CASTY_POSTGRES_BIN
  const auto dumps = releases::stored_files(name + ".sql");
  CHECK(dumps.size() == files.size());
  for (const std::filesystem::path& path : dumps) {
    INFO(path.string());
    check(restore_dump(path), path);
  }
#endif
}

// "a1", "a2" and so on.
texts notes(char letter, int count) {
  texts made;
  for (int number = 1; number <= count; ++number) {
    made.push_back(letter + std::to_string(number));
  }
  return made;
}

// "POSITION ENTITY SEQUENCE" of each event after a position.
texts events_after(blocking_journal& journal, std::uint64_t position) {
  texts events;
  for (const casty::positioned_event& each : journal.read(position, 100).events) {
    events.push_back(std::to_string(each.position) + " " + each.entity + " " +
                     std::to_string(each.sequence));
  }
  return events;
}

std::uint64_t snapshot_of(blocking_journal& journal, const std::string& entity) {
  const casty::snapshot_result loaded = journal.snapshot(entity);
  return loaded.newest ? loaded.newest->sequence : 0;
}

TEST_CASE("releases/stored_data: a journal has all its entities, events and snapshots") {
  for_each_journal("journal", [](const std::string& place, const auto& /*original*/) {
    blocking_journal journal(bank::open_journal(place));

    CHECK(journal.entities("", 10).entities == texts{"alice", "bob"});
    CHECK(events_after(journal, 0) == texts{"5 alice 5", "6 bob 1", "7 alice 6", "8 alice 7",
                                            "9 alice 8", "10 alice 9", "11 alice 10", "12 bob 2",
                                            "13 alice 11"});
    CHECK(snapshot_of(journal, "alice") == 8);
    CHECK(snapshot_of(journal, "bob") == 0);
  });
}

TEST_CASE("releases/stored_data: events keep their commit times, and have none before b2a3626a") {
  // The values of the column `committed_at`, by the file of the journal.
  const std::map<std::string, std::int64_t> seconds = {
      {"b2a3626a/journal.sqlite", 1'799'054'155},
      {"b2a3626a/journal.sql", 1'799'054'156},
      {"5690be45/journal.sqlite", 1'799'402'388},
      {"5690be45/journal.sql", 1'799'402'390},
      {"5690be45/edition/journal.sqlite", 1'799'402'398},
      {"5690be45/edition/journal.sql", 1'799'402'400},
  };
  for_each_journal("journal", [&](const std::string& place, const std::filesystem::path& original) {
    blocking_journal journal(bank::open_journal(place));
    const auto found =
        seconds.find(original.lexically_relative(support::source_path("tests/releases")));
    casty::commit_time expected;
    if (found != seconds.end()) {
      expected = std::chrono::sys_seconds(std::chrono::seconds(found->second));
    }

    const std::vector<casty::stored_value> events = journal.load("alice", 8).events;

    CHECK(std::ranges::count(events, expected, &casty::stored_value::time) == 3);
  });
}

TEST_CASE("releases/stored_data: entities recover from a journal, and continue it") {
  for_each_journal("journal", [](const std::string& place, const auto& /*original*/) {
    blocking_journal journal(bank::open_journal(place));
    casty::actor_system system({.workers = 1});
    const auto start = [&](const std::string& name) {
      return system.spawn(bank::account(name, journal.inner()));
    };
    const auto deposit = [&](const std::string& name, const std::string& note) {
      return system.ask<bank::Deposit>(start(name), 100, note).within(timeout).get();
    };
    const auto notes_of = [&](const std::string& name) {
      return system.ask<bank::GetStatement>(start(name)).within(timeout).get().notes;
    };

    CHECK(deposit("alice", "a12") == 166);
    CHECK(deposit("bob", "b3") == 85);
    CHECK(deposit("carol", "c1") == 100);

    CHECK(notes_of("alice") == notes('a', 12));
    CHECK(notes_of("bob") == notes('b', 3));
    CHECK(events_after(journal, 13) == texts{"14 alice 12", "15 bob 3", "16 carol 1"});
    CHECK(snapshot_of(journal, "alice") == 12);
  });
}

#ifdef CASTY_POSTGRES_BIN
TEST_CASE("releases/stored_data: a PostgreSQL journal of layout 1 gets the table of writers") {
  const std::string dump = support::source_path("tests/releases/1bf866f/journal.sql");
  blocking_journal journal(bank::open_journal(restore_dump(dump)));
  const casty::stored_value event = casty::stored_value::of(bank::Deposited{1, "b3"});

  CHECK_FALSE(journal.admit({"accounts:0", 2}).failed());

  CHECK(journal.persist_as({"accounts:0", 1}, "bob", 2, {event}).failed());
  CHECK_FALSE(journal.persist_as({"accounts:0", 2}, "bob", 2, {event}).failed());
}

// stored_clusters.py has written it, and continues it with running nodes.
std::string cluster_dump() {
  return support::source_path("tests/releases/49a5c924/postgres_postgres/cluster.sql");
}
casty::journal cluster_journal() { return bank::open_journal(restore_dump(cluster_dump())); }

TEST_CASE("releases/stored_data: a projection reads all events of a journal of layout 3") {
  blocking_journal journal(cluster_journal());
  std::size_t rows = 0;
  std::ifstream dump(cluster_dump());
  for (std::string line; std::getline(dump, line);) {
    rows += line.starts_with("INSERT INTO casty.events VALUES") ? 1 : 0;
  }

  std::size_t count = 0;
  for (auto page = journal.read(0, 100); !page.events.empty();
       page = journal.read(page.events.back().position, 100)) {
    count += page.events.size();
  }

  CHECK(rows > 100);
  CHECK(count == rows - 8);  // projections skip the two claims of each of the four types
}

TEST_CASE("releases/stored_data: the claims of two clusters are read and written again") {
  namespace sharding = casty::sharding;
  blocking_journal journal(cluster_journal());

  const auto stored = journal.load(sharding::claims_entity("mixed", "accounts"), 0).events;

  REQUIRE(stored.size() == 2);
  const sharding::claim first = sharding::claim_in(stored[0]);
  const sharding::claim second = sharding::claim_in(stored[1]);
  CHECK(first.cluster_id != second.cluster_id);
  CHECK(second.floor == first.ceiling);
  CHECK(second.ceiling == second.floor + 65536);
  CHECK(sharding::stored_claim(second).type == stored[1].type);
  CHECK(sharding::stored_claim(second).bytes == stored[1].bytes);
}

// Running nodes end the grants and waiters of former processes, so only a replay shows these.
TEST_CASE("releases/stored_data: log records and checkpoints restore each kind of structure") {
  blocking_journal journal(cluster_journal());
  for (const bool has_checkpoint : {false, true}) {
    CAPTURE(has_checkpoint);
    const std::string name = has_checkpoint ? "checkpointed/" : "logged/";
    std::map<std::string, casty::ddata::structure_summary> found;

    for (int shard = 0; shard < (has_checkpoint ? 1 : 6); ++shard) {
      const auto page = journal.load("casty.data/mixed/" + name + std::to_string(shard), 0);
      CHECK((page.first > 1) == has_checkpoint);
      casty::ddata::shard_state state;
      casty::ddata::shard_log log(state);
      for (std::size_t at = 0; at < page.events.size(); ++at) {
        REQUIRE(log.replay(page.events[at], page.first + at));
      }
      for (const auto& each : state.describe().structures) {
        const auto [known, is_new] = found.try_emplace(each.id.substr(1), each);
        known->second.size += is_new ? 0 : each.size;
      }
    }

    CHECK(found["counter"].size == 9);
    CHECK(found["map"].size == 9);
    CHECK(found["set"].size == 9);
    CHECK(found["queue"].size == 8);
    CHECK(found["queue"].holder_count == 1);
    CHECK(found["lock"].holder_count == 1);
    CHECK(found["lock"].waiter_count == 1);
    CHECK(found["semaphore"].count == 2);
    CHECK(found["semaphore"].holder_count == 2);
    CHECK(found["barrier"].count == 2);
    CHECK(found["barrier"].waiters.at(0).party == "early");
  }
}
#endif

std::string file_of_0_5(const std::string& name) {
  return support::folder::text_of(support::source_path("tests/releases/fe771399/" + name));
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  REQUIRE(text.find(from) != std::string::npos);
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
  return text;
}

TEST_CASE("releases/stored_data: the reference of each release loads") {
  const auto files = releases::stored_files("reference.toml");
  CHECK(files.size() >= 6);
  const std::regex removed_keys(
      R"(\n(\[system.safe_defaults\]|(waits_for_started|started_after_seconds) = .*))");
  for (const std::filesystem::path& path : files) {
    INFO(path.string());
    // The first one needs an upgrade step, and has a key of the Python library without an effect.
    const bool is_first = path.parent_path().filename() == "1bf866f";
    const std::string text = std::regex_replace(support::folder::text_of(path), removed_keys, "");

    const casty::configuration loaded = casty::parse_config(
        is_first ? replaced(text, "unreachable_seconds", "unreachable_timeout_seconds") : text);

    CHECK(loaded.warnings.size() == (is_first ? 1 : 0));
    CHECK(loaded.defaults.dispatcher == casty::dispatcher::shared);
  }
}

TEST_CASE("releases/stored_data: the checksums of fe771399 reveal a changed event") {
  const support::folder folder;
  std::ofstream(folder.file("journal"), std::ios::binary)
      << replaced(file_of_0_5("journal.sqlite"), "a11", "x11");

  blocking_journal journal(bank::open_journal(folder.file("journal")));

  CHECK(journal.load("alice", 8).status.failure == casty::errc::corrupt);
  CHECK(journal.load("bob", 0).events.size() == 2);
}

casty::wire::compatibility worst_verdict(const std::string& lock) {
  const auto findings = casty::wire::check_lock<bank::SentByWallets, bank::StoredByWallets>(lock);
  REQUIRE_FALSE(findings.empty());
  return std::ranges::max(findings, {}, &casty::wire::lock_finding::verdict).verdict;
}

TEST_CASE("releases/stored_data: the schema lock of fe771399 fits, and its names count") {
  namespace wire = casty::wire;
  const std::string lock = file_of_0_5("schema.lock");
  const std::string swapped = replaced(lock, "note call_key", "call_key note");

  CHECK(worst_verdict(lock) == wire::compatibility::same);
  CHECK(worst_verdict(swapped) == wire::compatibility::broken);
}

TEST_CASE("releases/stored_data: the schema locks since b2a3626a fit, and their traits count") {
  namespace wire = casty::wire;
  auto files = releases::stored_files("schema.lock");
  std::erase_if(files,
                [](const auto& each) { return each.parent_path().filename() == "fe771399"; });
  CHECK(files.size() >= 2);
  for (const std::filesystem::path& path : files) {
    INFO(path.string());
    const std::string lock = support::folder::text_of(path);
    const std::string with_multiset = replaced(lock, "@3 unique", "@3 multi");

    CHECK(worst_verdict(lock) == wire::compatibility::same);
    CHECK(worst_verdict(with_multiset) == wire::compatibility::broken);
  }
}

TEST_CASE("releases/stored_data: records of exactly_once requests are read and written again") {
  for_each_journal("node", [](const std::string& place, const auto& /*original*/) {
    blocking_journal journal(bank::open_journal(place));
    const casty::detail::fencing_token token("", 1, [](std::uint64_t) { return true; }, false);
    std::vector<casty::stored_value> stored;
    casty::detail::request_records records;

    for (const casty::stored_value& each : journal.load("accounts/bob", 0).events) {
      if (records.restore(each)) {
        stored.push_back(each);
      }
    }

    // The sender had the first reply when it sent the second request. The entity has stored the
    // second record again after its snapshot.
    const std::vector<casty::stored_value> open = records.stored(token);
    REQUIRE(stored.size() == 3);
    REQUIRE(open.size() == 1);
    CHECK(open[0].type == stored[1].type);
    CHECK(open[0].bytes == stored[1].bytes);
  });
}

// The ids of the entities that have started.
class started_entities {
 public:
  void add(const std::string& id) {
    const std::lock_guard lock(mutex_);
    ids_.insert(id);
    changed_.notify_all();
  }
  [[nodiscard]] texts at_least(std::size_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::chrono::nanoseconds(timeout.count()),
                      [&] { return ids_.size() >= count; });
    return {ids_.begin(), ids_.end()};
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::set<std::string> ids_;
};

TEST_CASE("releases/stored_data: a node continues its cluster, and starts remembered entities") {
  for_each_journal("node", [](const std::string& place, const std::filesystem::path& original) {
    const support::folder folder;
    std::filesystem::copy(original.parent_path() / "data_dir", folder.file("data_dir"));
    const bool has_edition = original.parent_path().parent_path().filename() == "edition";
    started_entities started;

    casty::clustered_actor_system node(bank::stored_node_options(folder.file("data_dir")));
    const auto accounts = bank::spawn_stored_accounts(
        node, place, has_edition, [&started](const std::string& id) { started.add(id); });
    const auto once = [&](const std::string& id) { return accounts[id].exactly_once(timeout); };

    CHECK(node.members().at(0).id > 1);  // a new cluster would begin with 1
    CHECK(started.at_least(2) == texts{"alice", "bob"});
    CHECK(node.ask<bank::Deposit>(once("alice"), 100, "a12").get() == 166);
    CHECK(node.ask<bank::Deposit>(once("bob"), 100, "b3").get() == 103);
    CHECK(node.ask<bank::GetStatement>(once("alice")).get().notes == notes('a', 12));
    CHECK(node.ask<bank::GetStatement>(once("bob")).get().notes == notes('b', 3));
    CHECK(started.at_least(2) == texts{"alice", "bob"});
  });
}

}  // namespace
