// A node leaves while another one still gets its copies.
#include <cstdint>

#include <doctest/doctest.h>

#include "runtime/services/system_services.hpp"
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

TEST_CASE("cluster/services/leave_watch: a node waits 16 s for others that only terminate") {
  for (unsigned first = 0; first < 3; ++first) {
    with_spawned_lists(3, support::three_founders(1).node, [first](spawned_lists& lists) {
      const simulation::cluster& c = *lists.c;
      const auto set_others_terminating = [&](bool are) {
        for (const unsigned each : {first + 1, first + 2}) {
          casty::detail::services_of(c[each % 3].system())->is_terminating = are;
        }
      };
      lists.spawn({0, 1, 2});
      set_others_terminating(true);
      const duration began_at = c.now();

      c[first].stop();

      set_others_terminating(false);
      CHECK(c.now() - began_at > duration::seconds(16));
      CHECK(c.now() - began_at < duration::seconds(19));
      CHECK(lists.append((first + 1) % 3, 1) == "");
    });
  }
}

}  // namespace
