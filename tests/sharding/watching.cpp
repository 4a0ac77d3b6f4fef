#include "casty/sharding/watching.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/till_kit.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;

using casty::behaviors::watching;

TEST_CASE("sharding/watching: a watcher gets the reply at once, and each change of it") {
  till_kit t;
  std::vector<std::int64_t> seen;
  t.host();
  t.kit.system().spawn(
      watching<Sum>(tills["a"], [&](std::int64_t sum) { seen.push_back(sum); }, 10));

  for (const std::int64_t cents : {1, 0, -5, 2}) {
    (void)t.book({.cents = cents});
  }
  t.kit.advance(1min);
  CHECK(t.kit.system().erase(tills["a"]).get());
  t.kit.run();

  CHECK(seen == std::vector<std::int64_t>{0, 10, 30, 0});
}

TEST_CASE("sharding/watching: it waits for its type, and keeps the entity in memory") {
  till_kit t;
  std::vector<std::int64_t> seen;
  t.kit.system().spawn(
      watching<Sum>(tills["a"], [&](std::int64_t sum) { seen.push_back(sum); }, 1));
  t.kit.advance(3s);

  t.host();
  t.kit.advance(280s);

  CHECK(seen.size() == 1);
  CHECK(t.metric("casty_entity_starts_total") == 1);
}

TEST_CASE("sharding/watching: the notices during a pause cause one read after it") {
  till_kit t;
  int reads = 0;
  const auto watcher =
      t.kit.system().spawn(casty::detail::watcher_of([&reads](auto& ctx, auto* /*system*/) {
        ++reads;
        ctx.self().tell(casty::detail::watch_reading{.pause = 100ms});
        return true;
      }));

  for (int each = 0; each < 9; ++each) {
    t.kit.advance(10ms);
    watcher.tell(casty::detail::entity_changed{});
  }

  CHECK(reads == 1);
  t.kit.advance(1s);
  CHECK(reads == 2);
}

TEST_CASE("sharding/watching: each outage causes one warning, however long a read takes to fail") {
  for (const std::chrono::seconds time_to_fail : {0s, 15s}) {
    till_cluster t;
    std::string failure = "unreachable";
    const auto read = [&](auto& ctx, auto* /*system*/) {
      ctx.self().tell(casty::detail::watch_reading{.failure = failure, .pause = time_to_fail});
      return true;
    };
    const auto warnings = [&t] { return t.log.count("a watch cannot read its entity"); };
    t.run([&](cluster& c) {
      c[0].system().spawn(casty::detail::watcher_of(read));

      c.run_for(3500ms);
      CHECK(warnings() == 0);
      c.run_for(time_to_fail + 1s);
      CHECK(warnings() == 1);
      c.run_for(40s);
      failure.clear();
      c.run_for(40s);
      CHECK(warnings() == 1);

      failure = "unreachable again";
      c.run_for(40s);
      CHECK(warnings() == 2);
    });
  }
}

TEST_CASE("sharding/watching: 1,000 watchers get a notice, and further ones poll") {
  till_kit t;
  int shown = 0;
  t.host();
  for (int each = 0; each < 1010; ++each) {
    t.kit.system().spawn(
        watching<Sum>(tills["a"], [&](std::int64_t sum) { shown += int(sum); }, 1));
  }

  (void)t.book({.cents = 1});
  CHECK(shown == 1000);
  t.kit.advance(6s);
  CHECK(shown == 1010);
}

TEST_CASE("sharding/watching: watchers with equal fields share one run of the handler") {
  till_kit t;
  std::int64_t shown = 0;
  t.host();
  for (int each = 0; each < 100; ++each) {
    t.kit.system().spawn(
        watching<Sum>(tills["a"], [&](std::int64_t sum) { shown += sum; }, 1 + each % 2));
  }
  t.kit.advance(2s);
  t.world.sums = 0;

  (void)t.book({.cents = 1});

  CHECK(shown == 50 + 100);
  CHECK(t.world.sums == 2);
}

TEST_CASE("sharding/watching: a shared reply ends with a change, an erasure, or its second") {
  till_kit t;
  t.host();
  const auto watch = [&t](int factor) {
    const auto shown = std::make_shared<std::int64_t>(-1);
    t.kit.system().spawn(
        watching<Sum>(tills["a"], [=](std::int64_t sum) { *shown = sum; }, factor));
    t.kit.advance(1ms);
    return *shown;
  };
  CHECK(watch(1) == 0);
  CHECK(watch(1) == 0);
  (void)t.book({.cents = 1});

  auto booked = t.kit.system().ask<Book>(tills["a"], Order{.cents = 1});
  CHECK(watch(1) == 2);
  CHECK(booked.get().value() == 2);
  for (int factor = 0; factor < 100; ++factor) {  // more than the entity keeps
    CHECK(watch(factor) == 2 * factor);
  }
  CHECK(t.kit.system().erase(tills["a"]).get());
  CHECK(watch(1) == 0);

  t.kit.advance(1500ms);
  t.world.sums = 0;
  CHECK(watch(1) == 0);
  CHECK(t.world.sums == 1);
}

TEST_CASE("sharding/watching: watchers on a client share a reply, but its ordinary asks do not") {
  till_cluster t;
  t.run([&](casty::simulation::cluster& c) {
    for (int each = 0; each < 10; ++each) {
      c[3].system().spawn(watching<Sum>(tills["a"], [](std::int64_t /*sum*/) {}, 1));
    }
    c.run_for(2s);
    t.world.sums = 0;

    (void)c[3].system().ask<Book>(tills["a"], Order{.cents = 1}).get();
    c.run_for(200ms);
    CHECK(t.world.sums == 1);

    CHECK(c[3].system().ask<Sum>(tills["a"], 1).get() == 1);
    CHECK(c[3].system().ask<Sum>(tills["a"], 1).get() == 1);
    CHECK(t.world.sums == 3);
  });
}

TEST_CASE("sharding/watching: a client sees a change at once, and within 5 s after a failover") {
  till_cluster t;
  std::int64_t last = -1;
  t.run([&](cluster& c) {
    c[3].system().spawn(watching<Sum>(tills["a"], [&](std::int64_t sum) { last = sum; }, 1));
    c.run_for(1s);

    for (unsigned round = 0; round <= 3; ++round) {
      const Verdict verdict = c[3].system().ask<Book>(tills["a"], Order{.cents = 1}).get();
      c.eventually("the change", [&] { return last == verdict.value(); }, round == 0 ? 100ms : 6s);
      c.heal();
      c.run_for(20s);
      c[round % 3].kill();
    }
  });
}

}  // namespace
