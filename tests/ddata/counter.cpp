#include "casty/ddata/counter.hpp"

#include <chrono>
#include <cstdint>

#include <doctest/doctest.h>

#include "support/data_cluster.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support;
using casty::errc;

TEST_CASE("ddata/counter: an overflow fails, and changes nothing") {
  with_data([](data_cluster& nodes) {
    const auto counter = nodes[0].counter("c");

    CHECK(counter.decrement(INT64_MIN).wait().error() == errc::bad_argument);
    CHECK_FALSE(counter.destroy().get());
    CHECK(counter.increment(INT64_MAX).get() == INT64_MAX);
    CHECK(
        failure_of(counter.increment()) ==
        "casty: bad_argument: distributed data: increment of counter 'c': 9223372036854775807 + 1 "
        "does not fit into 64 bits");
    CHECK(counter.increment(INT64_MIN).get() == -1);
    CHECK(counter.decrement(INT64_MIN).get() == INT64_MAX);
  });
}

TEST_CASE(
    "ddata/counter: a read sees the earlier changes of its thread, without waiting for them") {
  with_data([](data_cluster& nodes) {
    for (int each = 0; each < 5000; ++each) {
      (void)nodes[1].counter("c").increment();
    }

    CHECK(nodes[1].counter("c").get().get() == 5000);
    CHECK(nodes[2].counter("c").destroy().get());
    CHECK(nodes[0].counter("c").get().get() == 0);
  });
}

TEST_CASE("ddata/counter: within shortens the time of one operation") {
  with_data([](data_cluster& nodes) {
    nodes.c[1].pause();
    nodes.c[2].pause();

    CHECK(failure_of(nodes[0].counter("c").increment().within(200ms)) ==
          "casty: timeout: distributed data: increment of counter 'c' after 200 ms");
  });
}

}  // namespace
