#include "casty/simulation/node.hpp"

#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

#include "simulation/run_state.hpp"
#include "support/simulated_book.hpp"

namespace {

using casty::duration;
using casty::errc;
using namespace support;
using simulation::disk_state;

// Calls of lifecycle hooks, over all incarnations of all nodes.
struct hook_calls {
  unsigned started = 0;
  unsigned stopped = 0;
};

void spawn_hooked_book(simulation::node& node, hook_calls& calls) {
  node.system().spawn(
      behaviors::with_lifecycle(book(), {.pre_start = [&calls] { ++calls.started; },
                                         .post_stop = [&calls] { ++calls.stopped; }}),
      "book");
}

TEST_CASE("simulation/node: stop runs post_stop hooks, and kill does not") {
  (void)simulation::run<hook_calls>({.nodes = 2}, spawn_hooked_book,
                                    [](simulation::cluster& c, hook_calls& calls) {
                                      c.run_for(duration::seconds(1));
                                      c[1].kill();
                                      CHECK(!c[1].is_up());
                                      CHECK_THROWS_AS((void)c[1].system(), casty::error);
                                      c.run_for(duration::seconds(1));
                                      CHECK(calls.started == 2);
                                      CHECK(calls.stopped == 0);
                                      c[1].start();
                                      CHECK_THROWS_AS(c[1].start(), casty::error);
                                      c.run_for(duration::seconds(1));
                                      CHECK(calls.started == 3);
                                      c[1].stop();
                                      CHECK(calls.stopped == 1);
                                      CHECK(c[1].starts() == 2);
                                    });
}

TEST_CASE("simulation/node: the error of the wall clock shifts the incarnation of a process") {
  (void)simulation::run({.nodes = 2}, start_book, [](simulation::cluster& c) {
    const auto restart = [&c] {
      c[1].kill();
      c[1].start();
      return c[1].inside().process().incarnation;
    };
    const std::uint64_t on_time = restart();

    c[1].set_wall_clock_error(duration::seconds(-3600));
    CHECK((on_time - restart() + 1000) / 1'000'000 == 3600);
    c.heal();
    CHECK(restart() > on_time);
    CHECK_THROWS_AS(c[1].set_wall_clock_error(duration::max()), casty::error);
  });
}

TEST_CASE("simulation/node: a stopping node still sends the messages of its actors") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    (void)simulation::run({.seed = seed, .nodes = 2}, start_book, [](simulation::cluster& c) {
      const auto to = c[1].system().lookup<Book>("/user/book", c[0].address()).get();
      for (std::uint64_t each = 0; each < 5; ++each) {
        to.tell(Note{each});
      }
      c[1].stop();
      CHECK(!c[1].is_up());
      CHECK(c[0].system().ask<Count>(book_of(c, 0)).get() == 5);
    });
  }
}

TEST_CASE("simulation/node: a future completes when its system is killed") {
  (void)simulation::run({.nodes = 2}, start_book, [](simulation::cluster& c) {
    const auto remote = book_of(c, 1);
    c.cut(0, 1);
    auto asked = c[0].system().ask<Count>(remote).within(duration::seconds(30));
    auto later = c[0].system().ask<Count>(remote).within(duration::seconds(30));
    c[0].kill();
    CHECK(!asked.wait().has_value());
    c.run_for(duration::seconds(1));
    CHECK(!later.wait().has_value());
    CHECK(c.now() < duration::seconds(10));
  });
}

void spawn_ledger(simulation::node& node) {
  node.system().spawn(ledger(node.journal("ledger")), "ledger");
}
casty::actor_ref<Ledger> ledger_of(simulation::cluster& c) {
  return c[0].system().lookup<Ledger>("/user/ledger", c[0].address()).get();
}
std::vector<std::uint64_t> kept(simulation::cluster& c) {
  return c[0].system().ask<GetKept>(ledger_of(c)).get();
}

TEST_CASE("simulation/node: acknowledged events survive a kill, but not the loss of the disk") {
  (void)simulation::run({.nodes = 1}, spawn_ledger, [](simulation::cluster& c) {
    for (std::uint64_t number = 1; number <= 5; ++number) {
      CHECK(c[0].system().ask<Keep>(ledger_of(c), number).get());
    }
    c[0].kill();
    c[0].start();
    CHECK(kept(c) == std::vector<std::uint64_t>{1, 2, 3, 4, 5});
    CHECK_THROWS_AS(c[0].wipe_disk(), casty::error);
    c[0].cut_power();
    c[0].wipe_disk();
    c[0].start();
    CHECK(kept(c).empty());
  });
}

// No write was acknowledged. Those that began first may be on the disk.
TEST_CASE("simulation/node: some pending writes may survive a kill") {
  std::uint64_t least = UINT64_MAX;
  std::uint64_t most = 0;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    (void)simulation::run(
        {.seed = seed, .nodes = 1},
        [](simulation::node& node) {
          for (const char* name : {"a", "b", "c", "d", "e", "f"}) {
            node.system().spawn(ledger(node.journal(name)), name);
          }
        },
        [&](simulation::cluster& c) {
          std::vector<casty::future<bool>> asked;
          for (const char* path : {"/user/a", "/user/b", "/user/c", "/user/d", "/user/e"}) {
            const auto ref = c[0].system().lookup<Ledger>(path, c[0].address()).get();
            (void)c[0].system().ask<GetKept>(ref).get();
            asked.push_back(c[0].system().ask<Keep>(ref, 1U));
          }
          c.run_for(duration::milliseconds(1 + static_cast<std::int64_t>(c.below(4))));
          std::uint64_t answered = 0;
          for (auto& each : asked) {
            answered += each.is_ready_within({}) ? 1 : 0;
          }
          c[0].kill();
          c[0].start();
          std::uint64_t stored = 0;
          for (const char* path : {"/user/a", "/user/b", "/user/c", "/user/d", "/user/e"}) {
            const auto ref = c[0].system().lookup<Ledger>(path, c[0].address()).get();
            stored += c[0].system().ask<GetKept>(ref).get().size();
          }
          CHECK(answered <= stored);
          least = std::min(least, stored);
          most = std::max(most, stored);
        });
  }
  CHECK(least < 5);
  CHECK(most > least);
}

TEST_CASE("simulation/node: pending writes to a full disk are lost in a kill") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    (void)simulation::run({.seed = seed, .nodes = 1}, spawn_ledger, [](simulation::cluster& c) {
      const auto ref = ledger_of(c);
      c[0].set_disk(disk_state::full);
      const auto asked = c[0].system().ask<Keep>(ref, 1U);
      c.run_for(duration::nanoseconds(300'000));
      c[0].kill();
      c[0].set_disk(disk_state::good);
      c[0].start();
      CHECK(kept(c).empty());
    });
  }
}

TEST_CASE(
    "simulation/node: a full disk stores nothing, a failing disk may, and a slow disk is late") {
  bool was_kept = false;
  bool was_lost = false;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    (void)simulation::run({.seed = seed, .nodes = 1}, spawn_ledger, [&](simulation::cluster& c) {
      CHECK(c[0].system().ask<Keep>(ledger_of(c), 1U).get());
      c[0].set_disk(disk_state::full);
      CHECK(c[0].system().ask<Keep>(ledger_of(c), 2U).wait().error() == errc::persist_failed);
      c[0].kill();
      c[0].start();
      CHECK(kept(c) == std::vector<std::uint64_t>{1});
      c[0].set_disk(disk_state::failing);
      CHECK(c[0].system().ask<Keep>(ledger_of(c), 3U).wait().error() == errc::persist_failed);
      c[0].kill();
      c[0].set_disk(disk_state::good);
      c[0].start();
      const std::size_t count = kept(c).size();
      was_kept = was_kept || count == 2;
      was_lost = was_lost || count == 1;
      const duration start = c.now();
      c[0].set_disk(disk_state::slow);
      for (std::uint64_t each = 0; each < 20; ++each) {
        CHECK(c[0].system().ask<Keep>(ledger_of(c), each).get());
      }
      CHECK(c.now() - start > duration::milliseconds(500));
    });
  }
  CHECK(was_kept);
  CHECK(was_lost);
}

TEST_CASE("simulation/node: a paused node handles nothing, and continues after resume") {
  (void)simulation::run({.nodes = 2}, start_book, [](simulation::cluster& c) {
    const auto remote = book_of(c, 1);
    c[1].pause();
    CHECK(c[1].is_paused());
    remote.tell(Note{1});
    CHECK(!c[0].system().ask<Count>(remote).within(duration::seconds(2)).wait().has_value());
    c[1].resume();
    CHECK(c[0].system().ask<Count>(remote).get() == 1);
    CHECK(c[1].starts() == 1);
  });
}

TEST_CASE("simulation/node: peers detect a power cut by a timeout") {
  (void)simulation::run({.nodes = 2, .node = {.unreachable_timeout = duration::seconds(5)}},
                        start_book, [](simulation::cluster& c) {
                          const auto remote = book_of(c, 1);
                          bool is_lost = false;
                          c[0].system().event_stream().subscribe(
                              [&is_lost](const casty::node_lost&) { is_lost = true; });
                          c[1].cut_power();
                          remote.tell(Note{1});
                          CHECK(!c.run_until([&] { return is_lost; }, duration::seconds(4)));
                          CHECK(c.run_until([&] { return is_lost; }, duration::seconds(11)));
                        });
}

struct Rung {};

// Ticks of each node, over all of its processes.
struct rings {
  std::uint64_t counts[2] = {};
};
void ring_each_second(simulation::node& node, rings& ticks) {
  const auto bell =
      node.system().spawn(behaviors::receive<Rung>([&count = ticks.counts[node.number()]](Rung) {
        ++count;
        return behaviors::same;
      }));
  node.system().tick("bell", bell, Rung{}, duration::seconds(1));
}

TEST_CASE("simulation/node: set_drift changes the speed of a node's clock") {
  (void)simulation::run<rings>({.nodes = 2, .length = duration::seconds(2000)}, ring_each_second,
                               [](simulation::cluster& c, rings& ticks) {
                                 c[1].set_drift(10'000);
                                 c.run_for(duration::seconds(1000));
                                 CHECK(ticks.counts[0] == doctest::Approx(1000).epsilon(0.002));
                                 CHECK(ticks.counts[1] == doctest::Approx(1010).epsilon(0.002));
                                 c[1].set_drift(-10'000);
                                 c.run_for(duration::seconds(1000));
                                 CHECK(ticks.counts[1] == doctest::Approx(2000).epsilon(0.002));
                               });
}

// They also apply if they are set while no process runs.
TEST_CASE("simulation/node: drift and slowness belong to the machine, not to its process") {
  (void)simulation::run<rings>({.nodes = 2, .length = duration::seconds(3000)}, ring_each_second,
                               [](simulation::cluster& c, rings& ticks) {
                                 c[0].set_drift(50'000);
                                 c[0].kill();
                                 c[1].kill();
                                 c[1].set_drift(-50'000);
                                 c[0].start();
                                 c[1].start();
                                 c.run_for(duration::seconds(1000));
                                 CHECK(ticks.counts[0] == doctest::Approx(1050).epsilon(0.002));
                                 CHECK(ticks.counts[1] == doctest::Approx(950).epsilon(0.002));
                                 c[0].kill();
                                 c.heal();
                                 c.run_for(duration::seconds(1000));
                                 CHECK(ticks.counts[0] == doctest::Approx(2050).epsilon(0.002));
                               });
  std::uint64_t notes[2] = {};
  (void)simulation::run({.nodes = 2}, start_book, [&notes](simulation::cluster& c) {
    c[1].slow_down(1000);
    c[1].kill();
    c[1].start();
    for (const unsigned each : {0U, 1U}) {
      const auto ref = c[each].system().lookup<Book>("/user/book", c[each].address()).get();
      const duration start = c.now();
      for (std::uint64_t number = 0; number < 100; ++number) {
        (void)c[each].system().ask<Count>(ref).get();
      }
      notes[each] = static_cast<std::uint64_t>((c.now() - start).count());
    }
  });
  CHECK(notes[1] > 10 * notes[0]);
}

}  // namespace
