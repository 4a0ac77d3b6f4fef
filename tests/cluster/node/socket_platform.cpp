#include "cluster/node/socket_platform.hpp"

#include <cstdint>

#include <doctest/doctest.h>

namespace {

using casty::duration;
using casty::cluster::poll_pause_max;

// Programs use a node of their cluster as soon as their own constructor has returned.
TEST_CASE("cluster/socket_platform: a small cluster looks for its quorum every 2 ms") {
  for (const unsigned quorum : {0U, 1U, 3U, 10U}) {
    CHECK(poll_pause_max(quorum) == duration::milliseconds(2));
  }
}

TEST_CASE("cluster/socket_platform: a large cluster pauses for up to 20 ms") {
  CHECK(poll_pause_max(50) == duration::milliseconds(10));
  CHECK(poll_pause_max(100) == duration::milliseconds(20));
  CHECK(poll_pause_max(SIZE_MAX) == duration::milliseconds(20));
}

}  // namespace
