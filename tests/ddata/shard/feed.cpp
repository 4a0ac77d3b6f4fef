#include "ddata/shard/feed.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "ddata/shard/entity_deliveries.hpp"
#include "ddata/shard/feed_followers.hpp"
#include "support/data_cluster.hpp"
#include "support/data_feed_scenarios.hpp"
#include "support/data_machine.hpp"
#include "support/seed_search.hpp"

namespace {
namespace feed_test {

namespace ddata = casty::ddata;
using namespace support::listeners;
using support::explore;

TEST_CASE("ddata/shard/feed: subscribers get each line once and in order while nodes fail") {
  explore(run_feed_with_failovers, "an entity has a gap");
}

TEST_CASE("ddata/shard/feed: the entries that a slow node misses are reported") {
  explore(run_feed_with_slow_node, "an actor has a gap");
}

TEST_CASE("ddata/shard/feed: actors stay subscribed after the loss of their shard") {
  explore(run_feed_with_lost_shard, "an actor has a gap");
}

std::string random_operation(casty::testkit::seeded_random& random) {
  using enum ddata::op_code;
  constexpr std::array codes{put,     put,       put,       put,         erase,      destroy,
                             publish, subscribe, subscribe, unsubscribe, add_entity, remove_entity};
  const auto kind = random.next() % 3 == 0 ? ddata::data_kind::topic : ddata::data_kind::map;
  return support::data::selection(kind, "name") + ddata::terms_fields{ddata::time_in(1)}.bytes() +
         ddata::encoded({code_of(codes.at(random.next() % codes.size())), 2 * (random.next() % 4),
                         0, 0, std::to_string(random.next() % 4), "value"});
}

TEST_CASE("ddata/shard/feed: a replay from any checkpoint gives the same revisions") {
  casty::testkit::seeded_random random(1);
  ddata::shard_state owner;
  for (std::uint64_t step = 0; step < 2000; ++step) {
    ddata::shard_state next;
    next.restore(owner.save());
    std::string changes;
    std::string replies;

    owner.set_time({ddata::time_in(1 + (step / 10))}, 1, changes);
    REQUIRE(
        owner.apply({{1, step % 2}, step, step, 0, random_operation(random)}, 1, replies, changes));
    if (step % 50 == 0) {
      owner.trim_feed(owner.subscriptions().revision() - 1, changes);
    }
    next.replay(changes, 1);

    REQUIRE(next.save() == owner.save());
  }
  CHECK(owner.subscriptions().revision() > 200);
}

struct topic_shard {
  void apply(ddata::op_code code, const std::string& value, std::uint64_t member = 0,
             const std::string& topic = "busy") {
    const std::string operation = support::data::selection(ddata::data_kind::topic, topic) +
                                  ddata::encoded({.code = code_of(code), .value = value});
    ++batches;
    REQUIRE(state.apply({{1, member}, batches, batches, 0, operation}, 1, replies, changes));
  }

  ddata::shard_state state;
  ddata::entity_deliveries deliveries{state.subscriptions()};
  std::uint64_t batches = 0;
  std::string replies;
  std::string changes;
};

TEST_CASE_FIXTURE(topic_shard,
                  "ddata/shard/feed: hanging entities keep the budget for one period") {
  for (int each = 0; each < 10'000; ++each) {
    apply(ddata::op_code::add_entity, std::to_string(each));
  }
  apply(ddata::op_code::publish, "");
  deliveries.confirm(1);

  std::vector<int> calls(5);
  for (int period = 0; period < 5; ++period) {
    while (deliveries.begin(duration::milliseconds(period * std::int64_t{100}))) {
      ++calls[period];
    }
  }

  CHECK(calls == std::vector{2048, 2048, 2048, 2048, 0});
}

TEST_CASE_FIXTURE(topic_shard, "ddata/shard/feed: the pauses between failed reports grow") {
  apply(ddata::op_code::add_entity, "retired");
  apply(ddata::op_code::publish, "");
  deliveries.confirm(1);

  std::vector<int> seconds;
  for (int now = 0; now < 200; ++now) {
    while (const auto call = deliveries.begin(duration::seconds(now))) {
      deliveries.end(call->to, false, duration::seconds(now));
      seconds.push_back(now);
    }
  }

  CHECK(seconds == std::vector{0, 0, 1, 3, 7, 15, 31, 63, 123, 183});
}

TEST_CASE_FIXTURE(topic_shard, "ddata/shard/feed: a trim keeps undelivered topics, and is a gap") {
  apply(ddata::op_code::add_entity, "slow", 0, "kept");
  apply(ddata::op_code::subscribe, "");
  apply(ddata::op_code::publish, "undelivered", 0, "kept");
  apply(ddata::op_code::publish, "secret");
  changes.clear();

  state.trim_feed(2, changes);
  state.trim_feed(2, changes);

  CHECK(changes == "\x07\x01\x02");
  CHECK(support::has(state.save(), "undelivered"));
  CHECK_FALSE(support::has(state.save(), "secret"));
  CHECK(state.subscriptions().entries_for({1, 0}, 1).at(0) == code_of(ddata::feed_code::gap));
  CHECK(state.subscriptions().changed_since(1).size() == 1);
}

TEST_CASE_FIXTURE(topic_shard, "ddata/shard/feed: follows wait for confirmation and for budget") {
  const auto scenario = [this](support::data_cluster& nodes) {
    ddata::feed_followers followers(state.subscriptions());
    int replied = 0;
    const auto shard = nodes.c[0].system().spawn(
        casty::behaviors::receive<ddata::data_protocol>([&](const ddata::data_request& follow) {
          followers.add({1, follow.member}, 0, duration::seconds(3), follow.reply_to);
          return casty::behaviors::same;
        }));
    for (std::uint64_t member = 0; member < 100; ++member) {
      apply(ddata::op_code::subscribe, "", member, member < 40 ? "busy" : "idle");
      nodes.c[0]
          .system()
          .ask<ddata::data_request>(shard, ddata::request_kind::follow, 1U, member, 0U, 0U, 0U, "")
          .then([&replied](const auto& reply) { replied += reply ? 1 : 0; });
    }
    const auto replies_at = [&](int second) {
      followers.end_old(duration::seconds(second));
      followers.send_due(duration::seconds(second));
      nodes.c.run_for(duration::milliseconds(10));
      return replied;
    };
    apply(ddata::op_code::publish, std::string(1U << 20U, 'x'));
    nodes.c.run_for(duration::milliseconds(10));

    CHECK(replies_at(0) == 0);
    followers.confirm(1);
    CHECK(replies_at(1) == 32);
    CHECK(replies_at(2) == 40);
    CHECK(replies_at(3) == 100);
    CHECK(replies_at(4) == 100);
    CHECK(followers.empty());
  };
  support::with_data(scenario, support::open_in_memory, support::data_nodes(1));
}

}  // namespace feed_test
}  // namespace
