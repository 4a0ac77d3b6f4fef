// Messages to an entity that stops itself, on a node with a routing thread.
#include "sharding/entity_relay.hpp"

#include <future>
#include <numeric>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"

namespace entity_relay_test {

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
struct Notes : casty::protocol<Append, List, Pause> {};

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
        [this](std::vector<int>& /*numbers*/, const Pause& m) {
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
    auto listed = node.ask<List>(notes["a"]);
    CHECK(node.ask<List>(notes["witness"]).wait().has_value());
    resume.set_value();
    return listed.get();
  }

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

TEST_CASE("sharding/entity_relay: messages after the last reply start the entity again, in order") {
  notes_node t;
  t.notes["a"].tell(Append{0});

  CHECK(t.append_during_pause(true, {1, 2, 3}) == std::vector{1, 2, 3});
}

TEST_CASE("sharding/entity_relay: messages that bypass a full relay keep their order") {
  notes_node t;
  std::vector<int> sent(casty::sharding::waiting_max + 100);
  std::iota(sent.begin(), sent.end(), 0);

  CHECK(t.append_during_pause(false, sent) == sent);
}

TEST_CASE("sharding/entity_relay: each ask of a series may stop the entity") {
  notes_node t;
  t.resume.set_value();

  for (int round = 0; round < 500; ++round) {
    REQUIRE(t.node.ask<Pause>(t.notes["a"], true).wait().has_value());
  }
}

TEST_CASE("sharding/entity_relay: an entity that stops during its start fails its asks") {
  notes_node t;

  auto first = t.node.ask<List>(t.notes["stops at once"]);
  auto second = t.node.ask<List>(t.notes["stops at once"]);

  CHECK(first.wait().error() == casty::errc::dead_target);
  CHECK(second.wait().error() == casty::errc::dead_target);
}

}  // namespace entity_relay_test
