// Members join and converge, and then send as little as designed. Prints their messages and bytes
// next to those of the design. The slow tests do this with 1,000 members.
#include <cstddef>
#include <cstdint>

#include <doctest/doctest.h>

#include "support/membership_world.hpp"

namespace {

using casty::duration;
using support::membership_world;

// The table of the design. It counts a keep-alive per second for each idle connection, and the
// headers of TCP and IP.
struct expected {
  std::size_t members;
  double messages;  // that a member sends in a second
  double idle_connections;
  double kilobytes;
  double leader_messages;  // in addition
  double leader_kilobytes;
};

constexpr double header_bytes = 52;  // of TCP with timestamps, and IP

struct rate {
  double messages;
  double kilobytes;
};

rate operator-(const rate& left, const rate& right) {
  return {left.messages - right.messages, left.kilobytes - right.kilobytes};
}

rate rate_of(const membership_world::traffic& now, const membership_world::traffic& earlier,
             double seconds) {
  const auto messages = static_cast<double>(now.messages - earlier.messages);
  const auto bytes = static_cast<double>(now.bytes - earlier.bytes);
  return {messages / seconds, (bytes + messages * header_bytes) / seconds / 1000};
}

void measure(const expected& design) {
  membership_world world(1, {.nodes = design.members});
  for (std::size_t at = 0; at < world.size(); ++at) {
    world.start(at);
  }
  REQUIRE(world.runs_until([&] { return world.is_whole(); }, duration::seconds(60),
                           duration::milliseconds(100)));
  const double joined = static_cast<double>(world.now().count()) / 1e9;
  world.run(duration::seconds(20));

  const std::size_t leader = world.leader().value();
  const std::size_t other = (leader + design.members / 2) % design.members;
  const membership_world::traffic before_leader = world.sent(leader);
  const membership_world::traffic before_other = world.sent(other);
  constexpr int seconds = 20;
  world.run(duration::seconds(seconds));

  const rate each = rate_of(world.sent(other), before_other, seconds);
  const rate leading = rate_of(world.sent(leader), before_leader, seconds) - each;
  const double expected_messages = design.messages - design.idle_connections;
  MESSAGE(design.members << " members are one cluster after " << joined
                         << " s. Each sends per second: " << each.messages << " messages (design "
                         << expected_messages << "), " << each.kilobytes << " KB (design "
                         << design.kilobytes << "). The leader in addition: " << leading.messages
                         << " messages (design " << design.leader_messages << "), "
                         << leading.kilobytes << " KB (design " << design.leader_kilobytes << ")");
  CHECK(world.is_whole());
  CHECK(world.endings().empty());
  CHECK(each.messages <= expected_messages * 1.2);
  CHECK(each.kilobytes <= design.kilobytes * 1.2);
  CHECK(leading.messages <= design.leader_messages * 1.3);
  CHECK(leading.kilobytes <= design.leader_kilobytes * 1.3);
}

TEST_CASE("cluster/membership: members join, and send as few messages as designed") {
#ifdef CASTY_MANY_MEMBERS
  measure({1000, 37, 18, 6, 2700, 440});
#else
  measure({10, 22, 3, 4, 35, 6});
  measure({100, 31, 12, 5, 275, 45});
#endif
}

}  // namespace
