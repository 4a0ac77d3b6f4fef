// Brings the memory of the process into the state of a server that has run for days: free blocks
// and cells have moved between threads, and have no order in memory.
#include "support/ageing.hpp"

#include <algorithm>
#include <array>
#include <random>
#include <vector>

#include "support/whole.hpp"

namespace bench {

namespace {

namespace behaviors = casty::behaviors;

struct Hop {
  std::uint64_t random;
  int left;
};
struct Heavy {
  std::uint64_t random;
  int left;
  std::array<std::uint64_t, 16> content;  // needs a larger block
};
struct Player : casty::protocol<Hop, Heavy> {};

using players = std::vector<casty::actor_ref<Player>>;

// Passes each message on to a random player, on this worker or on the other one. Most blocks are
// therefore freed by another thread than the one that allocated them.
casty::behavior<Player> player(const players& actors) {
  const auto next = [&actors](std::uint64_t& random) {
    random = random * 6364136223846793005U + 1442695040888963407U;
    return actors[(random >> 33) % actors.size()];
  };
  return behaviors::receive<Player>(
      [next](Hop hop) {
        if (hop.left-- > 0) {
          const auto to = next(hop.random);
          to.tell(hop);
        }
        return behaviors::same;
      },
      [next](Heavy heavy) {
        if (heavy.left-- > 0) {
          const auto to = next(heavy.random);
          to.tell(heavy);
        }
        return behaviors::same;
      });
}

}  // namespace

void run_random_round(casty::actor_system& system, std::int64_t count, std::minstd_rand& random) {
  constexpr int hops = 10;
  players actors;
  for (std::int64_t each = 0; each < count; ++each) {
    actors.push_back(system.spawn(player(actors)));
  }
  for (const auto& each : actors) {
    each.tell(Hop{random(), hops});
    each.tell(Heavy{random(), hops, {}});
  }
  require(system.drain(timeout_max), "the players do not come to rest");
  players ending = actors;
  std::shuffle(ending.begin(), ending.end(), random);
  for (const auto& each : ending) {
    system.stop(each);
  }
  require(system.drain(timeout_max), "the players do not stop");
}

void age_memory() {
  constexpr int rounds = 3;
  std::minstd_rand random(1);
  casty::actor_system system({.name = "ageing", .workers = 2, .log = casty::log_level::warning});
  for (int round = 0; round < rounds; ++round) {
    run_random_round(system, size(100'000, 100), random);
  }
}

}  // namespace bench
