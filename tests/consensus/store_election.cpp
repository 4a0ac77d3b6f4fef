#include "consensus/store_election.hpp"

#include <chrono>

#include <doctest/doctest.h>

namespace {

using namespace std::chrono_literals;

// A member resigns, leads again for `calm`, and is then cut off from the two others for 10 s.
bool resigns_again_after(casty::duration calm) {
  casty::consensus::store_election election(1, {});
  election.set_members({{.id = 1}, {.id = 2}, {.id = 3}});
  election.store_replied({}, 1);
  election.resign(1s);
  const casty::duration elected = 5s;
  election.leader_changed(elected);
  election.won(elected, elected);
  for (casty::duration now = elected; now < elected + calm + 10s; now = now + 500ms) {
    election.renewed(now, now);
    if (now >= elected + calm) {
      election.complaint_received(now, 2);
      election.complaint_received(now, 3);
    }
    if (election.should_resign(now)) {
      return true;
    }
  }
  return false;
}

TEST_CASE(
    "consensus/store_election: a leader gives way again only after a time without complaints") {
  CHECK_FALSE(resigns_again_after(2s));
  CHECK(resigns_again_after(5s));
}

TEST_CASE("consensus/store_election: a former leader stands at once in a later partition") {
  casty::consensus::store_election election(1, {});
  election.set_members({{.id = 1}, {.id = 2}, {.id = 3}});
  election.store_replied({}, 1);
  election.resign(3s);
  election.leader_changed(4s);

  election.complaint_received(10s, 1);
  election.leader_changed(11s);

  CHECK(election.stands_at(0) == casty::duration(11s));
}

}  // namespace
