// The first request of a client to a type, while its cluster is down.
#include <chrono>

#include <doctest/doctest.h>

#include "support/till_kit.hpp"

namespace named_types_test {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;

constexpr unsigned client = 3;

void stop_members_for(cluster& c, casty::duration span) {
  for (unsigned each = 0; each < client; ++each) {
    c.inject({.kind = casty::simulation::fault_kind::kill, .lasts = span, .nodes = {each}});
  }
}

TEST_CASE("sharding/named_types: each first request waits until its own deadline") {
  till_cluster().run([](cluster& c) {
    stop_members_for(c, 25s);
    auto& system = c[client].system();

    auto brief = system.ask<Book>(tills["brief"].exactly_once(2s), Order{.id = 1, .cents = 1});
    auto usual = system.ask<Book>(tills["usual"], Order{.id = 2, .cents = 1});
    auto patient = system.ask<Book>(tills["a"].exactly_once(60s), Order{.id = 3, .cents = 1});
    auto extended = system.ask<Book>(tills["a"], Order{.id = 4, .cents = 1}).within(60s);

    CHECK_FALSE(brief.wait());
    CHECK_FALSE(usual.wait());
    CHECK(support::error_text(patient.wait()) == "");
    CHECK(support::error_text(extended.wait()) == "");
    CHECK(system.ask<Read>(tills["a"]).get().cents == 2);
    CHECK(system.ask<Read>(tills["brief"]).get().cents == 0);
    CHECK(system.ask<Read>(tills["usual"]).get().cents == 0);
  });
}

TEST_CASE("sharding/named_types: a request is not sent after its deadline has passed") {
  till_cluster().run([](cluster& c) {
    stop_members_for(c, 3s);
    auto& system = c[client].system();

    auto brief = system.ask<Book>(tills["a"].exactly_once(2s), Order{.id = 1, .cents = 1});

    CHECK(system.ask<Read>(tills["a"]).within(60s).get().cents == 0);
    CHECK_FALSE(brief.wait());
  });
}

TEST_CASE("sharding/named_types: a first erasure waits until its own deadline") {
  till_cluster t;
  t.options.node.clients_may_erase = true;
  t.run([](cluster& c) {
    (void)c[0].system().ask<Book>(tills["a"], Order{.id = 1, .cents = 1}).get();
    stop_members_for(c, 25s);

    CHECK(c[client].system().erase(tills["a"], 90s).get());
  });
}

}  // namespace named_types_test
