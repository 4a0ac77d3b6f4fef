#include "ddata/shard/feed.hpp"

#include <array>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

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
    next.replay(changes, 1);

    REQUIRE(next.save() == owner.save());
  }
  CHECK(owner.subscriptions().revision() > 200);
}

}  // namespace feed_test
}  // namespace
