// The states of entities after a deployment, before and after the walk has visited them.
#include "sharding/walk/snapshot_walk.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/sharding/watching.hpp"
#include "persistence/fenced_snapshots.hpp"
#include "support/faulty_journal.hpp"
#include "support/node_findings.hpp"
#include "support/recorded_log.hpp"
#include "support/till_kit.hpp"
#include "support/walked_boards.hpp"

namespace snapshot_walk_test {

using namespace std::chrono_literals;
using namespace support::walked;
using doctest::Contains;
namespace simulation = casty::simulation;

constexpr auto whole_walk = 60s;

struct service {
  void run(const std::function<void()>& scenario) {
    SUBCASE("in files") { run_in("sqlite:events", scenario); }
    SUBCASE("in a database") { run_in("postgresql://simulated", scenario); }
  }
  void run_in(const std::string& storage, const std::function<void()>& scenario) {
    simulation::options options{.nodes = nodes, .length = {}};
    options.node.config = casty::parse_config(configuration);
    options.node.data_dir = "data";
    options.node.storage = storage;
    shared.releases[""] = next;
    (void)simulation::run(
        log.with(options), [this](simulation::node& started) { host(started, shared); },
        [&](simulation::cluster& c) {
          cluster = &c;
          shared.now = [&c] { return std::chrono::nanoseconds(c.now().count()); };
          scenario();
        });
  }

  // All nodes take `next`, under a new version unless one is named.
  void deploy(std::string version = {}) {
    version = version.empty() ? std::to_string(++deployments) : version;
    shared.releases[version] = next;
    for (unsigned each = 0; each < nodes; ++each) {
      restart((*cluster)[each], version);
      cluster->run_for(nodes == 1 ? 0s : 5s);
    }
    shared.applied = 0;
  }
  void wait(casty::duration span = whole_walk) const { cluster->run_for(span); }

  [[nodiscard]] casty::clustered_actor_system& system() const { return (*cluster)[0].system(); }
  [[nodiscard]] std::int64_t points(const std::string& id = "a") const {
    return system().ask<Look>(boards[id]).get().points;
  }
  // Also waits for the snapshot, which follows the reply.
  void score(std::int64_t events, const std::string& id = "a") const {
    (void)system().ask<Score>(boards[id], events).get();
    (void)points(id);
  }
  void score_on(int count, std::int64_t events) const {
    for (int id = 0; id < count; ++id) {
      score(events, std::to_string(id));
    }
  }
  [[nodiscard]] int boards_with(int count, std::int64_t wanted) const {
    int found = 0;
    for (int id = 0; id < count; ++id) {
      found += points(std::to_string(id)) == wanted ? 1 : 0;
    }
    return found;
  }
  [[nodiscard]] double metric(std::string_view name) const { return total_of(*cluster, name); }
  [[nodiscard]] std::string finding(std::string_view kind) const {
    return support::finding_of(system(), kind).text;
  }

  unsigned nodes = 1;
  std::string configuration = "defaults.replay_version = '1'\n";
  release next;
  world shared;
  support::recorded_log log;
  simulation::cluster* cluster = nullptr;
  int deployments = 0;
};

TEST_CASE(
    "sharding/walk: under the same replay_version, a snapshot serves until the walk corrects it") {
  service s;
  s.run([&] {
    s.score(3000, "running");
    s.score(3000, "idle");
    s.score(3000, "");
    s.next.rate = 2;
    s.deploy();

    CHECK(s.points("running") == 3000);
    CHECK(s.shared.applied == 0);
    CHECK(s.metric("casty_walk_shards_left") == 4);
    s.wait();
    CHECK(s.metric("casty_walk_corrections_total") == 3);
    CHECK(s.metric("casty_entities") == 1);  // the others have stopped again
    CHECK(s.points("running") == 6000);

    s.deploy("1");
    CHECK(s.points("idle") == 6000);
    CHECK(s.points("") == 6000);
    CHECK(s.shared.applied == 0);
  });
  CHECK(s.log.count("walk") + s.log.count("snapshot") == 0);
}

TEST_CASE("sharding/walk: a restart of the same program replays nothing") {
  service s;
  s.run([&] {
    s.deploy("1");
    s.wait();  // the shards are still blank
    s.score_on(10, 200);
    s.wait(1s);

    s.deploy("1");
    s.wait();
    CHECK(s.metric("casty_walk_entities_total") <= 1);  // the empty id is not listed, but tried
    CHECK(s.shared.applied == 0);

    s.deploy("2");
    s.wait();
    CHECK(s.shared.applied == 10 * 200);
    CHECK(s.metric("casty_entities") == 0);
    CHECK(s.metric("casty_walk_corrections_total") == 0);
  });
}

TEST_CASE("sharding/walk: it rebuilds discarded snapshots, and an earlier request waits") {
  service s;
  s.configuration.clear();
  s.run([&] {
    s.score_on(100, 150);
    s.next.rate = 2;
    s.deploy();
    CHECK(s.points("0") == 300);

    s.wait();
    s.shared.applied = 0;
    CHECK(s.boards_with(100, 300) == 100);
    CHECK(s.shared.applied == 0);
  });
}

TEST_CASE("sharding/walk: replays_in_background serves the former state, also in a rollback") {
  service s;
  s.configuration += "actors.boards.replays_in_background = true";
  s.run([&] {
    const release first = s.next;
    s.score(1000);
    s.next.rate = 2;
    s.next.form = state_form::longer;
    s.deploy();
    CHECK(s.points() == 1000);
    s.score(150);  // this snapshot must not count as current

    s.deploy("1");
    CHECK(s.points() == 1300);
    CHECK(s.shared.applied == 0);
    s.wait();
    CHECK(s.points() == 2300);

    s.next = first;
    s.deploy();
    CHECK(s.points() == 2300);
    s.wait();
    CHECK(s.points() == 1150);
  });
}

TEST_CASE("sharding/walk: a former snapshot whose names have moved is not served") {
  service s;
  s.next.options.replays_in_background = true;
  s.run([&] {
    s.score(1000);
    s.next.rate = 2;
    s.next.form = state_form::moved;
    s.deploy();
    s.deploy();  // the former names must outlast the first start

    CHECK(s.points() == 2000);
  });
}

TEST_CASE("sharding/walk: an entity replays all events if its former state makes a handler throw") {
  service s;
  s.next.options.replays_in_background = true;
  s.run([&] {
    s.score(500);
    s.score(20);  // behind the snapshot
    s.next.rate = 2;
    s.next.form = state_form::longer;
    s.next.needs_flag = true;
    s.deploy();

    CHECK(s.points() == 1040);
  });
  CHECK(s.log.count("cannot start") == 0);
}

TEST_CASE(
    "sharding/walk: a node reads the provisional snapshots of its program at its first start") {
  service s;
  s.nodes = 3;
  s.next.options.num_shards = 12;
  s.next.options.replays_in_background = true;
  s.run([&] {
    s.score_on(30, 200);
    s.next.form = state_form::longer;
    s.shared.releases["1"] = s.next;
    for (unsigned each = 0; each < 2; ++each) {
      restart((*s.cluster)[each], "1");
      s.wait(5s);
    }
    s.score_on(30, 200);
    s.shared.releases["1b"] = s.next;  // so the walk still waits
    restart((*s.cluster)[2], "1b");
    s.wait(5s);
    s.shared.applied = 0;

    CHECK(s.boards_with(30, 400) == 30);
    CHECK(s.shared.applied == 0);
  });
}

TEST_CASE("sharding/walk: it visits ids that look like casty's own names") {
  for (const std::string prefix : {"boards/", ""}) {
    CAPTURE(prefix);
    service s;
    s.next.options.name_prefix = prefix;
    s.run_in("sqlite:events", [&] {
      const auto ids = {"seat:3 of 10", "x:num_shards", "casty.x", ""};
      for (const char* const id : ids) {
        s.score(200, id);
      }
      s.next.rate = 2;
      s.deploy();
      s.wait();

      for (const char* const id : ids) {
        CHECK(s.points(id) == 400);
      }
    });
  }
}

TEST_CASE("sharding/walk: keys and reminders survive a correction, and a watcher sees it") {
  service s;
  s.run([&] {
    const auto score_once = [&] {
      return s.system().ask<Score>(boards["a"].once_for("key"), 1).get();
    };
    CHECK(score_once() == 1);
    (void)s.system().ask<Remind>(boards["a"]).get();
    s.score(500);
    s.next.rate = 2;
    s.deploy();
    std::int64_t seen = 0;
    s.system().spawn(casty::behaviors::watching<Look>(
        boards["a"], [&seen](const View& view) { seen = view.points; }));
    s.wait();
    CHECK(seen == 1002);

    s.deploy("1");
    CHECK(score_once() == 1);
    CHECK(s.points() == 1002);
    s.wait(10min);
    CHECK(s.shared.rings == 1);
  });
}

TEST_CASE("sharding/walk: it discards the messages of event handlers") {
  service s;
  s.run([&] {
    s.score(500);
    s.score(20);  // behind the snapshot
    s.next.rate = 2;
    s.next.sends_mail = true;
    s.deploy();
    s.wait();
    REQUIRE(s.metric("casty_walk_corrections_total") == 1);
    CHECK(s.shared.mails == 0);
    CHECK(s.log.count("an event handler sends") == 0);

    s.score(1);
    s.wait(1s);
    CHECK(s.shared.mails == 1);  // the mailbox has got its permits back
  });
}

TEST_CASE("sharding/walk: a handler that is not deterministic is reported, and changes nothing") {
  for (const bool reads_clock : {false, true}) {
    CAPTURE(reads_clock);
    service s;
    s.next.reads_clock = reads_clock;
    s.next.is_random = !reads_clock;
    s.run_in("sqlite:events", [&] {
      s.score_on(12, 500);
      const std::int64_t before = s.points("7");
      s.deploy();
      s.wait();

      CHECK(s.points("7") == before);
      CHECK(s.metric("casty_walk_corrections_total") == 0);
      CHECK(s.finding("unrepeatable_replay").c_str() == Contains("'boards'"));
    });
    CHECK(s.log.count("not deterministic") == 1);
  }
}

TEST_CASE("sharding/walk: a handler that throws is reported, and the walk ends") {
  service s;
  s.run([&] {
    s.score_on(5, 200);
    s.next.rate = 0;
    s.deploy();
    s.wait();

    CHECK(s.boards_with(5, 200) == 5);
    CHECK(s.metric("casty_walk_shards_left") == 0);
    CHECK(s.metric("casty_stale_snapshots") == 5);
  });
  CHECK(s.log.count("before a snapshot cannot be replayed") == 1);
}

TEST_CASE("sharding/walk: an erased entity stays empty, and its next life is corrected") {
  service s;
  s.run([&] {
    for (const char* const id : {"erased", "reborn"}) {
      s.score(500, id);
      REQUIRE(s.system().erase(boards[id]).get());
    }
    s.score(200, "reborn");
    s.next.rate = 2;
    s.deploy();
    s.wait();

    CHECK(s.points("erased") == 0);
    CHECK(s.points("reborn") == 400);
  });
}

TEST_CASE("sharding/walk: the events replace the snapshot of a former policy") {
  for (const bool deletes : {false, true}) {
    CAPTURE(deletes);
    service s;
    s.next.options.snapshots = {{.events = 50, .keep = 1, .deletes_events = deletes}};
    s.run_in("sqlite:events", [&] {
      s.score(200, "early");
      s.score(200, "late");
      s.wait(5s);
      s.next.rate = 2;
      s.deploy();
      s.wait();
      const std::int64_t expected = deletes ? 200 : 400;
      CHECK(s.points("late") == expected);

      s.next.options.snapshots.reset();
      s.deploy();
      CHECK(s.points("early") == expected);
      s.wait();
      s.shared.applied = 0;
      CHECK(s.points("late") == expected);
      CHECK(s.shared.applied == 0);
    });
  }
}

// Records the writers of snapshots, and can refuse them as if another node owned the shard.
struct fencing_journal final : faulty_journal, casty::detail::fenced_snapshots {
  fencing_journal() : faulty_journal(casty::in_memory_journal()) {}

  void admit(const casty::journal_writer& writer,
             casty::reply_to<casty::journal_status> done) override {
    admitted = writer;
    done.tell({});
  }
  void save_snapshot_as(const casty::journal_writer& writer, std::string_view entity,
                        casty::stored_snapshot snapshot, std::uint32_t keep,
                        casty::reply_to<casty::journal_status> done) override {
    CHECK(writer.group == admitted.group);
    CHECK(writer.epoch == admitted.epoch);
    if (is_replaced) {
      done.tell({casty::errc::conflict, "another node owns the shard"});
    } else {
      save_snapshot(entity, std::move(snapshot), keep, std::move(done));
    }
  }

  casty::journal_writer admitted;
  bool is_replaced = false;
};

TEST_CASE("sharding/walk: a correction counts only if the journal accepts the epoch of its owner") {
  const auto database = std::make_shared<fencing_journal>();
  service s;
  s.next.options.journal = casty::journal(database);
  s.run_in("memory", [&] {
    s.score(300);
    s.next.rate = 2;
    database->is_replaced = true;
    s.deploy();
    s.wait();
    CHECK(s.metric("casty_walk_corrections_total") == 0);
    CHECK(s.metric("casty_walk_shards_left") == 1);

    database->is_replaced = false;
    s.wait();

    CHECK(s.metric("casty_walk_shards_left") == 0);
    s.deploy("1");
    CHECK(s.points() == 600);
    CHECK(s.shared.applied == 0);
  });
}

TEST_CASE("sharding/walk: it waits for one version, and repairs what a canary has saved") {
  service s;
  s.nodes = 3;
  s.next.options.num_shards = 12;
  s.run([&] {
    s.score_on(30, 200);
    s.deploy("1");
    s.wait();
    s.shared.releases["canary"] = s.next;
    s.shared.releases["canary"].rate = 2;
    restart((*s.cluster)[2], "canary");
    s.wait(5s);
    restart((*s.cluster)[1], "1");  // its shards move to the canary
    s.wait();
    s.score_on(30, 200);
    s.wait();
    const int untouched = s.boards_with(30, 400);
    REQUIRE(untouched < 30);
    CHECK(untouched + s.boards_with(30, 600) == 30);
    CHECK(support::finding_of((*s.cluster)[2].system(), "walk").text.c_str() ==
          Contains("one version"));

    restart((*s.cluster)[2], "1");
    s.wait(2min);

    CHECK(s.boards_with(30, 400) == 30);
  });
}

TEST_CASE("sharding/walk: frequent deployments do not keep it from any entity") {
  service s;
  s.next.options.walk_share = 0.01;
  s.run([&] {
    s.score_on(400, 100);
    s.next.rate = 2;
    double corrected = 0;
    while (corrected < 400 && s.deployments < 60) {
      s.deploy();
      s.wait(45s);
      CHECK(s.finding("walk").c_str() == Contains("Shards left"));
      corrected += s.metric("casty_walk_corrections_total");
    }

    CHECK(s.deployments > 3);
    CHECK(s.boards_with(400, 200) == 400);
  });
}

TEST_CASE("sharding/walk: with a walk_share of 0, each new version discards the snapshots") {
  service s;
  s.configuration = "defaults.walk_share = 0\ndefaults.replays_in_background = true";
  s.run([&] {
    s.score(500);
    s.next.rate = 2;
    s.deploy();
    s.wait();
    CHECK(s.shared.applied == 0);

    CHECK(s.points() == 1000);
  });
}

TEST_CASE("sharding/walk: options without a meaning are refused") {
  support::tills::till_kit t;

  CHECK_THROWS_WITH(t.host({.walk_share = 1.5}), Contains("from 0 to 1"));
  CHECK_THROWS_WITH(t.host({.replays_in_background = true, .walk_share = 0}),
                    Contains("needs the walk"));
  CHECK_THROWS_WITH(t.host({.snapshots = {{.events = 10, .deletes_events = true}},
                            .replays_in_background = true}),
                    Contains("the type has deletes_events"));
}

}  // namespace snapshot_walk_test
