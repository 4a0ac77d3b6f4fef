#include "casty/ddata/lock.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/services/node_services.hpp"
#include "support/data_cluster.hpp"
#include "support/recorded_log.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support;
using casty::errc;

TEST_CASE("ddata/lock: waiters get the lock in order, with growing tokens") {
  with_data([](data_cluster& nodes) {
    const auto first = nodes[0].lock("l");
    std::uint64_t token = first.acquire().get();
    std::vector<casty::future<casty::held_lock>> waiters;
    for (const unsigned node : {2U, 0U, 1U, 2U}) {
      waiters.push_back(nodes[node].lock("l").hold());
      nodes.c.run_for(100ms);
    }
    CHECK(first.token() == token);

    CHECK(first.release().get());

    CHECK(first.token() == 0);
    for (auto& each : waiters) {
      const casty::held_lock held = std::move(each).within(1s).get();
      CHECK(held.is_held());
      CHECK(held.token() > std::exchange(token, held.token()));
    }
  });
}

TEST_CASE("ddata/lock: a handle and its copies are one owner, whose end releases the lock") {
  with_data([](data_cluster& nodes) {
    const auto other = nodes[0].lock("l");
    {
      std::vector copies(2, nodes[0].lock("l"));
      CHECK(copies[0].try_acquire().get());

      CHECK(
          has(failure_of(copies[1].acquire()), "conflict: distributed data: acquire of lock 'l'"));
      CHECK_FALSE(copies[1].try_acquire().get());
      CHECK_FALSE(other.release().get());
      copies.pop_back();
      CHECK_FALSE(other.try_hold().get().has_value());
    }
    CHECK(other.try_hold().get().has_value());
  });
}

TEST_CASE("ddata/lock: a waiter that has given up never gets the lock") {
  with_data([](data_cluster& nodes) {
    const casty::held_lock held = nodes[0].lock("l").hold().get();
    const auto waiter = nodes[1].lock("l");
    const auto dropping = nodes[1].lock("l");
    std::optional ending = nodes[2].lock("l");
    auto without_handle = ending->acquire();
    ending.reset();

    CHECK(failure_of(waiter.acquire(250ms)) ==
          "casty: timeout: distributed data: acquire of lock 'l' after 250 ms: others hold it");
    CHECK(has(failure_of(std::move(without_handle)), "its handle was destroyed"));
    CHECK(waiter.acquire().within(20ms).wait().error() == errc::timeout);
    (void)dropping.acquire();
    CHECK(held.release().get());

    CHECK_FALSE(held.is_held());
    CHECK(nodes[2].lock("l").hold(1s).wait().has_value());
    CHECK(waiter.token() + dropping.token() == 0);
  });
}

TEST_CASE("ddata/lock: a semaphore has its permits, and their number is fixed while it is used") {
  with_data([](data_cluster& nodes) {
    const auto pool = nodes[0].semaphore("s", 3);
    const auto other = nodes[1].semaphore("s", 4);
    for (int each = 0; each < 3; ++each) {
      const std::uint64_t token = pool.acquire().get();
      CHECK(token == pool.token());
    }

    CHECK_FALSE(pool.try_acquire().get());
    CHECK(has(failure_of(other.acquire()), "others use it with 3 permits, not 4"));
    for (const bool was_held : {true, true, true, false}) {
      CHECK(pool.release().get() == was_held);
    }
    CHECK(other.try_acquire().get());
  });
}

TEST_CASE("ddata/lock: the lock of a dead holder is free within 10 s, also if nobody has waited") {
  for (unsigned holder = 0; holder < 3; ++holder) {
    CAPTURE(holder);
    with_data([&](data_cluster& nodes) {
      const casty::held_lock held = nodes[holder].lock("l").hold().get();

      nodes.c[holder].cut_power();
      nodes.c.run_for(10s);

      const auto next = nodes[(holder + 1) % 3].lock("l");
      CHECK(next.try_acquire().get());
      CHECK(next.token() > held.token());
    });
  }
}

TEST_CASE("ddata/lock: a holder that is cut off is notified before the next grant") {
  recorded_log log;
  with_data(
      [&](data_cluster& nodes) {
        const casty::held_lock held = nodes[2].lock("l").hold().get();
        int losses = 0;
        held.on_lost([&] {
          ++losses;
          throw std::runtime_error("a mistake");
        });

        nodes.c.partition({2});
        const casty::held_lock next = nodes[0].lock("l").hold(10s).get();

        CHECK(losses == 1);
        CHECK_FALSE(held.is_held());
        CHECK(log.count("on_lost threw") == 1);
        held.on_lost([&] { ++losses; });
        CHECK(losses == 2);
        nodes.c.heal();
        nodes.c.run_for(10s);
        CHECK_FALSE(held.release().get());
        CHECK(next.release().get());
        CHECK(nodes[2].lock("l").hold(1s).get().token() > next.token());
      },
      open_in_memory, log.with(data_nodes()));
}

TEST_CASE(
    "ddata/lock: the death of any other node costs neither the lock nor a place in the queue") {
  for (unsigned victim = 0; victim < 3; ++victim) {
    CAPTURE(victim);
    with_data([&](data_cluster& nodes) {
      const casty::held_lock held = nodes[(victim + 1) % 3].lock("l").hold().get();
      auto first = nodes[(victim + 2) % 3].lock("l").hold();
      nodes.c.run_for(100ms);
      auto second = nodes[(victim + 1) % 3].lock("l").hold();
      nodes.c.run_for(100ms);

      nodes.c[victim].cut_power();
      nodes.c.run_for(15s);

      CHECK(held.release().get());
      const std::uint64_t token = std::move(first).within(1s).get().token();
      CHECK(std::move(second).within(1s).get().token() > token);
    });
  }
}

TEST_CASE("ddata/lock: tokens grow although all data in memory is lost") {
  with_data([](data_cluster& nodes) {
    const std::uint64_t token = nodes[0].lock("l").hold().get().token();

    for (unsigned node = 0; node < 3; ++node) {
      nodes.c[node].kill();
    }
    nodes.c.heal();

    CHECK(nodes[0].lock("l").hold().get().token() > token);
  });
}

TEST_CASE("ddata/lock: tokens in memory grow after a cluster whose epochs were raised") {
  with_data([](data_cluster& nodes) {
    casty::cluster::node_shards& shards =
        casty::detail::cluster_services_of(nodes.c[0].system()).shards;
    const std::uint64_t first = nodes[0].lock("l").hold().get().token();
    shards.raise_epochs("data", (first >> 20U) + (1U << 20U));  // as another journal would
    nodes.c.run_for(1s);
    const std::uint64_t raised = nodes[0].lock("l").hold().get().token();

    for (unsigned node = 0; node < 3; ++node) {
      nodes.c[node].kill();
    }
    nodes.c.heal();

    CHECK(raised > first);
    CHECK(nodes[0].lock("l").hold().get().token() > raised);
  });
}

TEST_CASE("ddata/lock: tokens in memory grow when a single node restarts within a second") {
  with_data(
      [](data_cluster& nodes) {
        for (std::uint64_t last = 0, restarts = 0; restarts < 10; ++restarts) {
          nodes.c[0].kill();
          nodes.c[0].start();
          const std::uint64_t token = nodes[0].lock("l").hold().get().token();
          CHECK(token > std::exchange(last, token));
        }
      },
      open_in_memory, data_nodes(1));
}

TEST_CASE("ddata/lock: without any time to wait, a claim gets only what is free") {
  with_data([](data_cluster& nodes) {
    const auto first = nodes[0].lock("l");
    const auto second = nodes[1].lock("l");

    CHECK(first.acquire(0s).get() != 0);
    CHECK(has(failure_of(second.acquire(0s)), "others hold it"));
    CHECK(first.release().get());
    CHECK(second.hold(0s).get().is_held());
    CHECK(nodes[2].barrier("b").arrive(1, 0s).wait().has_value());
    CHECK(nodes[2].barrier("b").arrive(2, 0s).wait().error() == errc::timeout);
  });
}

#ifndef CASTY_FEW_SEEDS
TEST_CASE("ddata/lock: a shard gets a new epoch before its tokens run out") {
  with_data(
      [](data_cluster& nodes) {
        const auto pool = nodes[0].semaphore("s", 10'000);
        const std::uint64_t first = pool.hold().get().token();
        std::vector<casty::future<casty::held_lock>> held;

        for (int round = 0; round < 54; ++round, held.clear()) {
          for (int each = 0; each < 9999; ++each) {
            held.push_back(pool.hold());
          }
          CHECK(pool.hold().get().is_held());
          nodes.c.run_for(1ms);  // otherwise, the seed decides whether the network gets a turn
        }

        CHECK((pool.hold().get().token() >> 20U) > (first >> 20U));
      },
      open_in_memory, data_nodes(1));
}
#endif

TEST_CASE("ddata/lock: an abandoned wait has ended before the next operation of its thread") {
  with_data([](data_cluster& nodes) {
    const casty::held_lock other = nodes[1].lock("l").hold().get();
    const auto lock = nodes[0].lock("l");

    CHECK(lock.acquire().within(250ms).wait().error() == errc::timeout);
    CHECK_FALSE(lock.acquire().is_ready_within(250ms));
    auto last = lock.acquire(5s);
    CHECK(other.release().get());

    CHECK(last.get() > other.token());
  });
}

}  // namespace
