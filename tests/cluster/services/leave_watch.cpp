// A node leaves while another one still gets its copies.
#include <cstdint>

#include <doctest/doctest.h>

#include "support/spawned_lists.hpp"

namespace {

using namespace support::replicated;

// The transfer takes 40 s. Returns the seconds until the first node has ended.
std::int64_t leave_during_transfer(spawned_lists& lists) {
  const simulation::cluster& c = *lists.c;
  c[1].system().started();
  lists.spawn({0});
  (void)c[0].system().ask<Append>(lists.seen.list_at(0, 0), 1U, 4'000'000U).get();
  c[1].set_bandwidth(100'000);
  lists.spawn({1});
  CHECK(lists.shows(1, R"("is_ready":true)"));  // it was ready before the spawn
  const duration began_at = c.now();
  c[0].stop();
  return (c.now() - began_at).count() / duration::seconds(1).count();
}

TEST_CASE("cluster/services/leave_watch: the last copy in memory stays until it is transferred") {
  with_spawned_lists(2, with_outside_log(), [](spawned_lists& lists) {
    lists.seen.program.is_durable = false;

    CHECK(leave_during_transfer(lists) > 30);

    CHECK(*lists.read(1) == numbers{1});
    CHECK(lists.seen.lost_shards.empty());
  });
}

TEST_CASE("cluster/services/leave_watch: a file leaves after 20 s, and its shards wait for it") {
  with_spawned_lists(2, with_outside_log(), [](spawned_lists& lists) {
    CHECK(leave_during_transfer(lists) == 20);

    lists.wait(15);
    CHECK(lists.shows(1, "are absent, on " + simulation::address_of(0)));
  });
}

}  // namespace
