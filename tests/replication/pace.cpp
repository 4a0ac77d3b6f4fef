#include "replication/pace.hpp"

#include <cstdint>

#include <doctest/doctest.h>

namespace {

using casty::duration;
using casty::replication::pace;

// Fails at `now`, and advances it to the end of the trial.
std::uint64_t length_of_trial(pace& peer, std::uint64_t& now) {
  const std::uint64_t began_at = now;
  peer.fail(now);
  while (peer.is_on_trial(++now)) {
  }
  return now - began_at - 1;
}

TEST_CASE("replication/pace: a trial doubles up to 30 s, and is reset after 5 quiet minutes") {
  pace peer(duration::seconds(5));
  std::uint64_t now = 1;
  for (const std::uint64_t ticks : {10U, 20U, 40U, 80U, 160U, 300U, 300U}) {
    CHECK(length_of_trial(peer, now) == ticks);
  }
  now += 3000;
  CHECK(length_of_trial(peer, now) == 10);
}

TEST_CASE("replication/pace: many late operations count as one long one, unless they are rare") {
  for (const std::uint64_t interval : {8U, 30U}) {
    pace peer(duration::seconds(5));
    std::uint64_t now = 100;
    for (int each = 0; each < 7; ++each) {
      CHECK_FALSE(peer.is_slow(now));
      peer.late(now += interval, 7);
    }
    CHECK(peer.is_slow(now) == (interval == 8));
    CHECK(peer.is_on_trial(now) == (interval == 8));
  }
}

}  // namespace
