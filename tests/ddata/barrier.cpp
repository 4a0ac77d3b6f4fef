#include "casty/ddata/barrier.hpp"

#include <chrono>

#include <doctest/doctest.h>

#include "support/data_cluster.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support;
using casty::errc;

TEST_CASE("ddata/barrier: it releases all parties together, round after round") {
  with_data([](data_cluster& nodes) {
    for (int round = 0; round < 2; ++round) {
      auto first = nodes[0].barrier("b").arrive(3);
      auto same_party = nodes[0].barrier("b").arrive(3);
      auto second = nodes[1].barrier("b").arrive(3);
      CHECK_FALSE(first.is_ready_within(10s));

      CHECK(nodes[0].barrier("b", {.party = "extra"}).arrive(3).wait().has_value());

      CHECK(first.wait().has_value());
      CHECK(same_party.wait().has_value());
      CHECK(second.wait().has_value());
    }
  });
}

TEST_CASE("ddata/barrier: a party withdraws after its timeout, with its future, or with its node") {
  with_data([](data_cluster& nodes) {
    CHECK(has(failure_of(nodes[1].barrier("b").arrive(2, 1s)),
              "timeout: distributed data: arrive of barrier 'b' after 1 s: not all parties"));
    CHECK_FALSE(nodes[0].barrier("b").arrive(2).is_ready_within(1s));
    nodes.c.run_for(1s);
    auto dying = nodes[2].barrier("b").arrive(2);
    CHECK_FALSE(dying.is_ready_within(1s));
    nodes.c[2].kill();
    nodes.c.run_for(10s);

    auto waiting = nodes[1].barrier("b").arrive(2);

    CHECK_FALSE(waiting.is_ready_within(5s));
    CHECK(nodes[0].barrier("b").arrive(2).wait().has_value());
    CHECK(waiting.wait().has_value());
  });
}

TEST_CASE("ddata/barrier: another number of parties is refused while others wait") {
  with_data([](data_cluster& nodes) {
    auto waiting = nodes[0].barrier("b").arrive(2);
    CHECK_FALSE(waiting.is_ready_within(1s));

    CHECK(has(failure_of(nodes[1].barrier("b").arrive(3)), "others use it with 2 parties, not 3"));
    CHECK(nodes[1].barrier("b").arrive(0).wait().error() == errc::bad_argument);
    CHECK(nodes[1].barrier("b").arrive(2).wait().has_value());
    CHECK(nodes[1].barrier("b").arrive(1).wait().has_value());
  });
}

TEST_CASE("ddata/barrier: a party that has just dropped its future releases nobody") {
  with_data([](data_cluster& nodes) {
    CHECK_FALSE(nodes[0].barrier("b", {.party = "a"}).arrive(2).is_ready_within(250ms));

    auto alone = nodes[0].barrier("b", {.party = "b"}).arrive(2, 1s);

    CHECK(alone.wait().error() == casty::errc::timeout);
  });
}

}  // namespace
