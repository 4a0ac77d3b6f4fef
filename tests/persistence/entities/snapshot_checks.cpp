// Default snapshots across deployments: `replay_version`, and the reports about snapshots.
#include "persistence/entities/snapshot_checks.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <unordered_map>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "support/till_kit.hpp"

namespace snapshot_checks_test {

using namespace std::chrono_literals;
namespace simulation = casty::simulation;

struct Scored {
  std::int64_t player = 0;
  std::uint32_t added_bytes = 0;
};
struct Score {
  std::int64_t events;
  std::uint32_t added_bytes;
  casty::reply_to<std::int64_t> reply_to;  // the points before these events
};
struct Board {
  std::int64_t points = 0;
  std::unordered_map<std::int64_t, std::int64_t> by_player = {};
  std::string filling = {};
};
constexpr casty::entity_type<Score> boards("boards");

// One node. A deployment starts it again with the present values of the fields.
struct game {
  void run(const std::function<void()>& scenario) {
    simulation::options options{.nodes = 1, .length = {}};
    options.node.config = casty::parse_config(configuration);
    options.node.data_dir = "data";
    options.node.storage = storage;
    (void)simulation::run(
        log.with(options), [this](simulation::node& started) { host(started); },
        [&](simulation::cluster& c) {
          cluster = &c;
          node = &c[0];
          scenario();
        });
  }

  void host(simulation::node& started) {
    const auto apply = [this](Board& board, const Scored& e) {
      ++applied;
      board.points += rate;
      ++board.by_player[e.player];
      board.filling.append(e.added_bytes, 'x');
    };
    const auto decide = [](casty::entity_context<Score, Scored>& ctx, const Board& board,
                           const Score& m) {
      for (std::int64_t each = 0; each < m.events; ++each) {
        ctx.persist(Scored{each * 7919 % 101, m.added_bytes});
      }
      return board.points;
    };
    const auto board = casty::behaviors::entity(Board{bonus}, casty::on_event<Scored>(apply),
                                                casty::on_command<Score>(decide));
    (void)started.system().host(boards, board, hosted);
    started.system().started();
  }

  void deploy() {
    node->stop();
    node->set_version("1." + std::to_string(node->starts()));
    node->start();
    applied = 0;
  }
  [[nodiscard]] std::int64_t points(const std::string& id = "a") const {
    return node->system().ask<Score>(boards[id], 0, 0U).get();
  }
  // Also waits for the snapshot, which follows the reply.
  void score(std::int64_t events, const std::string& id = "a", std::uint32_t bytes = 0) const {
    (void)node->system().ask<Score>(boards[id], events, bytes).get();
    (void)points(id);
  }

  casty::entity_options hosted = {.num_shards = 2, .replay_version = "1"};
  std::string configuration;
  std::string storage = "sqlite:events";
  std::int64_t rate = 1;
  std::int64_t bonus = 0;
  std::int64_t applied = 0;
  support::recorded_log log;
  simulation::cluster* cluster = nullptr;
  simulation::node* node = nullptr;
};

TEST_CASE("persistence/entities/snapshot_checks: only a new replay_version replays the events") {
  game g;
  SUBCASE("in files") {}
  SUBCASE("in a database") { g.storage = "postgresql://simulated"; }
  SUBCASE("the code overrides the file") { g.configuration = "actors.boards.replay_version = 'x'"; }
  g.run([&] {
    g.score(3000);
    g.deploy();
    CHECK(g.points() == 3000);
    CHECK(g.applied == 0);

    g.rate = 2;
    g.hosted.replay_version = "2";
    g.deploy();
    CHECK(g.points() == 6000);
    g.score(1);

    g.rate = 1;  // a rollback
    g.hosted.replay_version = "1";
    g.deploy();
    CHECK(g.points() == 3001);
  });
  CHECK(g.log.count("the code sets another one") == (g.configuration.empty() ? 0 : 4));
  CHECK(g.log.count("replay_version") == g.log.count("the code sets another one"));
}

TEST_CASE("persistence/entities/snapshot_checks: the configuration can set replay_version") {
  for (const std::string table : {"actors.boards", "defaults", "actors.others"}) {
    game g;
    g.hosted.replay_version.reset();
    g.configuration = table + ".replay_version = '1'";
    g.run([&] {
      g.score(3000);
      g.deploy();

      CHECK(g.points() == 3000);
      CHECK(g.applied == (table == "actors.others" ? 3000 : 0));
    });
  }
}

TEST_CASE("persistence/entities/snapshot_checks: a replay_version without effect is refused") {
  support::tills::till_kit t;

  CHECK_THROWS_WITH(t.host({.replay_version = ""}), doctest::Contains("is empty"));
  CHECK_THROWS_WITH(
      t.host({.snapshots = {{.events = 10, .deletes_events = true}}, .replay_version = "1"}),
      doctest::Contains("the type has deletes_events"));
}

TEST_CASE("persistence/entities/snapshot_checks: another initial state discards the snapshots") {
  game g;
  g.run([&] {
    g.score(3000);
    g.bonus = 5;
    g.deploy();

    CHECK(g.points() == 3005);
  });
}

TEST_CASE("persistence/entities/snapshot_checks: a long history without a version warns once") {
  game g;
  g.hosted.replay_version.reset();
  g.run([&] {
    g.score(900);
    CHECK(g.log.count("set replay_version") == 0);

    g.score(200);
    g.score(2000, "b");
    CHECK(g.log.count("set replay_version") == 1);
  });
}

TEST_CASE("persistence/entities/snapshot_checks: a state of 5 MB warns once, and has snapshots") {
  game g;
  g.run([&] {
    g.score(2000, "small", 2000);
    CHECK(g.log.count("beyond 4 MiB") == 0);

    g.score(2000, "a", 2500);
    g.score(2000, "b", 2500);
    CHECK(g.log.count("beyond 4 MiB") == 1);
    g.deploy();
    CHECK(g.points() == 2000);
    CHECK(g.applied == 0);
  });
}

TEST_CASE("persistence/entities/snapshot_checks: a snapshot that outlasts a version is reported") {
  game g;
  g.hosted = {.num_shards = 2, .snapshots = {{.events = 10, .keep = 1, .deletes_events = true}}};
  g.run([&] {
    g.score(200);
    g.cluster->run_for(casty::duration::seconds(5));  // for the deletion
    g.rate = 2;
    g.hosted = {.num_shards = 2, .replay_version = "2"};
    g.deploy();

    CHECK(g.points() == 200);
  });
  CHECK(g.log.count("may have replaced its events") == 1);
}

}  // namespace snapshot_checks_test
