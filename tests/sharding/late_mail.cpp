// Messages to an entity that stops itself.
#include "sharding/late_mail.hpp"

#include <cstdint>
#include <future>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/simulation.hpp"
#include "sharding/parcel_queue.hpp"
#include "support/simulated_members.hpp"

namespace late_mail_test {

struct Append {
  int number;
};
struct List {
  casty::reply_to<std::vector<int>> reply_to;
};
struct Pause {
  bool stops;
  casty::reply_to<bool> reply_to;
};
struct Rush {
  static constexpr bool casty_urgent = true;
  int number;
};
struct Notes : casty::protocol<Append, List, Pause, Rush> {};

// The handler of `Pause` replies, and then waits for `resume`.
struct notes_node {
  [[nodiscard]] casty::behavior<Notes> make_notes(const std::string& id) {
    if (id == "stops at once") {
      return casty::behaviors::stopped;
    }
    return casty::behaviors::with_state<Notes>(
        std::vector<int>(),
        [](std::vector<int>& numbers, Append m) {
          numbers.push_back(m.number);
          return casty::behaviors::same;
        },
        [](std::vector<int>& numbers, const List& m) {
          m.reply_to.tell(numbers);
          return casty::behaviors::same;
        },
        [](std::vector<int>& numbers, Rush m) {
          numbers.push_back(m.number);
          return casty::behaviors::same;
        },
        [this](casty::actor_context<Notes>& ctx, std::vector<int>& /*numbers*/, const Pause& m) {
          paused = ctx.self();
          m.reply_to.tell(true);
          resumed.wait();
          return m.stops ? casty::outcome::stopped : casty::outcome::same;
        });
  }

  // Returns the entity's numbers, after the shard actor has passed `sent` on during the pause.
  [[nodiscard]] std::vector<int> append_during_pause(bool stops, const std::vector<int>& sent) {
    CHECK(node.ask<Pause>(notes["a"], stops).wait().has_value());
    for (const int each : sent) {
      notes["a"].tell(Append{each});
    }
    return list_after_pause();
  }
  [[nodiscard]] std::vector<int> list_after_pause() {
    auto listed = node.ask<List>(notes["a"]);
    CHECK(node.ask<List>(notes["witness"]).wait().has_value());
    resume.set_value();
    return listed.get();
  }

  std::optional<casty::actor_ref<Notes>> paused;
  std::promise<void> resume;
  std::shared_future<void> resumed = resume.get_future();
  casty::clustered_actor_system node{
      {.workers = 2,
       .log = casty::log_level::error,
       .config = casty::parse_config("[actors.witness]\ndispatcher = 'blocking'"),
       .storage = "memory"}};
  casty::sharded_ref<Notes> notes =
      node.spawn(casty::behaviors::sharded([this](const std::string& id) { return make_notes(id); },
                                           {.num_shards = 1}),
                 "notes");
};

TEST_CASE("sharding/late_mail: messages after the last reply start the entity again, in order") {
  notes_node t;
  t.notes["a"].tell(Append{0});

  CHECK(t.append_during_pause(true, {1, 2, 3}) == std::vector{1, 2, 3});
}

TEST_CASE("sharding/late_mail: a flood keeps its order, whether or not the entity stops") {
  std::vector<int> sent(casty::sharding::waiting_max + 100);
  std::iota(sent.begin(), sent.end(), 0);
  for (const bool stops : {false, true}) {
    notes_node t;

    CHECK(t.append_during_pause(stops, sent) == sent);
  }
}

TEST_CASE("sharding/late_mail: an urgent message comes back, too") {
  notes_node t;
  REQUIRE(t.node.ask<Pause>(t.notes["a"], true).wait().has_value());

  t.notes["a"].tell(Rush{7});

  CHECK(t.list_after_pause() == std::vector{7});
}

TEST_CASE("sharding/late_mail: a message to the actor of the entity starts no incarnation") {
  notes_node t;
  REQUIRE(t.node.ask<Pause>(t.notes["a"], true).wait().has_value());

  t.paused.value().tell(Append{1});
  t.notes["a"].tell(Append{2});

  CHECK(t.list_after_pause() == std::vector{2});
}

TEST_CASE("sharding/late_mail: each ask of a series may stop the entity") {
  notes_node t;
  t.resume.set_value();

  for (int round = 0; round < 500; ++round) {
    REQUIRE(t.node.ask<Pause>(t.notes["a"], true).wait().has_value());
  }
}

TEST_CASE("sharding/late_mail: an entity that stops during its start fails its asks") {
  notes_node t;

  auto first = t.node.ask<List>(t.notes["stops at once"]);
  auto second = t.node.ask<List>(t.notes["stops at once"]);

  CHECK(first.wait().error() == casty::errc::dead_target);
  CHECK(second.wait().error() == casty::errc::dead_target);
}

struct Step {
  std::int64_t number;
};
struct Quit {
  casty::reply_to<bool> reply_to;
};
struct Quitter : casty::protocol<Step, Quit> {};
struct Run {};

struct quitters {
  std::map<unsigned, casty::sharded_ref<Quitter>> refs;
  std::map<std::string, std::int64_t> last_steps;
  std::int64_t rounds = 0;
  int faults = 0;
  int running = 0;
  bool should_end = false;
};

void host_quitters(casty::simulation::node& node, quitters& seen) {
  const auto quitter = [&seen](const std::string& id) {
    return casty::behaviors::receive<Quitter>(
        [&seen, id](Step m) {
          seen.faults += ++seen.last_steps[id] == m.number ? 0 : 1;
          return casty::behaviors::same;
        },
        [](const Quit& m) {
          m.reply_to.tell(true);
          return casty::behaviors::stopped;
        });
  };
  seen.refs.insert_or_assign(
      node.number(),
      node.system().spawn(casty::behaviors::sharded(quitter, {.num_shards = 6}), "quitters"));
}

// Sends again as soon as it has the last reply of an incarnation.
casty::task<casty::behavior<Run>> call_quitter(casty::actor_context<Run>& ctx,
                                               casty::entity_ref<Quitter> entity, quitters& seen) {
  for (std::int64_t number = 1; !seen.should_end; ++number, ++seen.rounds) {
    entity.tell(Step{number});
    auto asked = ctx.ask<Quit>(entity).within(casty::duration::seconds(30)).outcome();
    const casty::result<bool> reply = co_await asked;
    seen.faults += reply.has_value() && seen.last_steps[entity.id()] == number ? 0 : 1;
    if (number % 4 == 0) {
      auto pause = ctx.sleep(casty::duration::milliseconds(20));
      co_await pause;
    }
  }
  --seen.running;
  co_return casty::behaviors::stopped;
}

TEST_CASE("sharding/late_mail: no message is lost or reordered while shards move") {
  const auto scenario = [](casty::simulation::cluster& c, quitters& seen) {
    for (seen.running = 0; seen.running < 8; ++seen.running) {
      const auto entity = seen.refs.at(0)[std::to_string(seen.running)];
      const auto call = [entity, &seen](casty::actor_context<Run>& ctx, Run /*m*/) {
        return call_quitter(ctx, entity, seen);
      };
      c[0].system().spawn(casty::behaviors::receive<Run>(call)).tell(Run{});
    }
    c.run_for(casty::duration::milliseconds(300));
    c[1].stop();
    c[2].stop();
    seen.should_end = true;
    c.eventually(
        "the callers end", [&] { return seen.running == 0; }, casty::duration::seconds(60));

    CHECK(seen.faults == 0);
    CHECK(seen.rounds > 100);
  };
  support::on_formed_clusters<quitters>(3, &host_quitters, scenario);
}

}  // namespace late_mail_test
