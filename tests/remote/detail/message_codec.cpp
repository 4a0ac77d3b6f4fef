#include "casty/remote/detail/message_codec.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/cluster_world.hpp"

namespace {

using casty::actor_ref;
using casty::duration;
using casty::simulation::address_of;
using support::cluster_world;
namespace behaviors = casty::behaviors;

// One reply for each number down to 1.
struct CountDown {
  std::int64_t from;
  casty::reply_to<std::int64_t> reply_to;
};
struct PassOn {
  CountDown request;
  actor_ref<CountDown> to;
};
struct Counter : casty::protocol<CountDown, PassOn> {};

casty::behavior<Counter> counter() {
  return behaviors::receive<Counter>(
      [](const CountDown& m) {
        for (std::int64_t each = m.from; each > 0; --each) {
          m.reply_to.tell(each);
        }
        return behaviors::same;
      },
      [](const PassOn& m) {
        m.to.tell(m.request);
        return behaviors::same;
      });
}

using Numbers = std::vector<std::int64_t>;

casty::behavior<std::int64_t> collector(Numbers& numbers) {
  return behaviors::receive<std::int64_t>([&numbers](std::int64_t number) {
    numbers.push_back(number);
    return behaviors::same;
  });
}

TEST_CASE("remote/detail/message_codec: an actor as reply_to receives every reply, in order") {
  cluster_world world(1);
  auto& home = world[0];
  world[1].spawn(counter(), "counter");
  world[2].spawn(counter(), "counter");
  const auto second = home.lookup<Counter>("/user/counter", address_of(1)).wait().value();
  Numbers numbers;
  const auto taker = home.spawn(collector(numbers));

  SUBCASE("from another node") {
    second.tell(CountDown{3, taker});
    second.tell(CountDown{2, taker});
  }
  SUBCASE("from a third node, to which it was passed on") {
    const auto third = home.lookup<Counter>("/user/counter", address_of(2)).wait().value();
    second.tell(PassOn{CountDown{3, taker}, third});
    second.tell(PassOn{CountDown{2, taker}, third});
  }
  SUBCASE("from its own node, to which it came back") {
    const auto own = home.spawn(counter());
    second.tell(PassOn{CountDown{3, taker}, own});
    second.tell(PassOn{CountDown{2, taker}, own});
  }
  world.cluster.run_for(duration::seconds(1));

  CHECK(numbers == Numbers{3, 2, 1, 2, 1});
}

TEST_CASE(
    "remote/detail/message_codec: an ask receives the first reply, and ignored receives none") {
  cluster_world world(1);
  auto& home = world[0];
  auto& other = world[1];
  other.spawn(counter(), "counter");
  const auto remote_counter = home.lookup<Counter>("/user/counter", address_of(1)).wait().value();
  support::events_of<casty::dead_letter> dead_at_home(home);
  support::events_of<casty::dead_letter> dead_at_other(other);

  remote_counter.tell(CountDown{3, casty::ignored});
  world.cluster.run_for(duration::seconds(1));
  CHECK(dead_at_other.events.empty());

  CHECK(home.ask<CountDown>(remote_counter, 3).wait().value() == 3);
  CHECK(dead_at_other.events.size() == 2);
  CHECK(dead_at_home.events.empty());
}

}  // namespace
