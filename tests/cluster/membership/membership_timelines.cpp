// Measures how long a cluster of five takes to notice and remove a failed member, and prints it
// next to the times of the design.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/membership_world.hpp"

namespace {

using casty::duration;
using support::membership_world;

struct expected {
  std::string name;
  double least;  // seconds, by the design
  double most;
};

struct measurement {
  std::vector<double> leader = {};       // until another member leads
  std::vector<double> unreachable = {};  // until the failed member is declared unreachable
  std::vector<double> removed = {};
};

enum class failure : std::uint8_t { power, process };

// Lets time pass until a condition holds, and gives the seconds since the failure.
double time_until(membership_world& world, duration failed_at,
                  const std::function<bool()>& condition) {
  REQUIRE(world.runs_until(condition, duration::seconds(20)));
  return static_cast<double>((world.now() - failed_at).count()) / 1e9;
}

#ifdef CASTY_SANITIZED
constexpr std::uint64_t runs = 3;
#else
constexpr std::uint64_t runs = 20;
#endif

measurement measure(const casty::cluster::cluster_timing& timing, failure kind, bool is_leader) {
  measurement result;
  for (std::uint64_t seed = 1; seed <= runs; ++seed) {
    CAPTURE(seed);
    membership_world world(seed, {.timing = timing});
    for (std::size_t at = 0; at < world.size(); ++at) {
      world.start(at);
    }
    REQUIRE(world.runs_until([&] { return world.is_whole(); }, duration::seconds(10)));
    world.run(duration::seconds(30) + duration::milliseconds(static_cast<int>(world.pick(1000))));
    const std::size_t leader = world.leader().value();
    const std::size_t failed = is_leader ? leader : (leader + 1) % world.size();
    const std::size_t observer = (leader + 2) % world.size();
    const duration failed_at = world.now();
    kind == failure::power ? world.kill(failed) : world.kill_process(failed);
    const auto find = [&] {
      return world.core(observer).state()->find_address(membership_world::address(failed));
    };

    result.leader.push_back(
        time_until(world, failed_at, [&] { return world.leader().has_value(); }));
    result.unreachable.push_back(
        time_until(world, failed_at, [&] { return find() == nullptr || !find()->is_reachable; }));
    result.removed.push_back(time_until(world, failed_at, [&] { return find() == nullptr; }));
  }
  return result;
}

void compare(std::vector<double> times, const expected& design) {
  std::ranges::sort(times);
  const double median = times[times.size() / 2];
  MESSAGE(design.name << ": median " << median << " s, longest " << times.back() << " s; design "
                      << design.least << " to " << design.most << " s");
  CHECK(median <= design.most + 0.1);
}

TEST_CASE("cluster/membership: a failed member is removed as fast as designed") {
  const casty::cluster::cluster_timing standard;
  const measurement leader = measure(standard, failure::power, true);
  compare(leader.leader, {"the leader loses power: a new leader", 1.0, 1.4});
  compare(leader.unreachable, {"the leader loses power: unreachable", 3.9, 4.0});
  compare(leader.removed, {"the leader loses power: removed", 4.9, 5.0});
  compare(measure(standard, failure::power, false).removed,
          {"another member loses power: removed", 4.9, 5.0});
  compare(measure(standard, failure::process, false).removed,
          {"a process is killed: removed", 2.8, 3.2});
  compare(measure(standard, failure::process, true).removed,
          {"the process of the leader is killed: removed", 4.1, 4.6});
}

TEST_CASE("cluster/membership: with `fast`, a failed member is removed as fast as designed") {
  const casty::cluster::cluster_timing fast = casty::cluster::fast_timing();
  const measurement leader = measure(fast, failure::power, true);
  compare(leader.leader, {"fast, the leader loses power: a new leader", 0.3, 0.6});
  compare(leader.unreachable, {"fast, the leader loses power: unreachable", 0.6, 0.7});
  compare(leader.removed, {"fast, the leader loses power: removed", 1.1, 1.5});
  compare(measure(fast, failure::power, false).removed,
          {"fast, another member loses power: removed", 0.9, 0.9});
  compare(measure(fast, failure::process, false).removed,
          {"fast, a process is killed: removed", 0.7, 0.9});
}

}  // namespace
