#include "runtime/messaging/inflight_sends.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::detail::has_inflight_sends;
using casty::detail::next_migration_epoch;
using casty::detail::send_guard;
using casty::detail::send_slots;

struct Item {};

casty::behavior<Item> counting(std::atomic<int>& handled) {
  return behaviors::receive<Item>([&handled](Item) {
    ++handled;
    return behaviors::same;
  });
}

casty::detail::cell* cell_of(const casty::actor_ref<Item>& actor) {
  return casty::detail::ref_access::get(actor).actor;
}

casty::system_options quiet(unsigned workers) {
  return {.name = "senders", .workers = workers, .log = casty::log_level::off};
}

TEST_CASE(
    "runtime/messaging/inflight_sends: a migration waits for sends that began before it, not for "
    "later ones") {
  std::atomic<int> handled{0};
  casty::actor_system system(quiet(1));
  const auto actor = system.spawn(counting(handled));
  std::unique_ptr<send_guard> send;
  send = std::make_unique<send_guard>(cell_of(actor));
  const casty::detail::worker_inbox& inbox = *send->to();

  const std::uint64_t hand_over = next_migration_epoch();
  CHECK(has_inflight_sends(inbox, hand_over));
  send.reset();
  CHECK_FALSE(has_inflight_sends(inbox, hand_over));
  send = std::make_unique<send_guard>(cell_of(actor));
  CHECK_FALSE(has_inflight_sends(inbox, hand_over));
  CHECK(has_inflight_sends(inbox, next_migration_epoch()));
}

TEST_CASE(
    "runtime/messaging/inflight_sends: a migration does not wait for sends to another worker") {
  std::atomic<int> handled{0};
  casty::actor_system system(quiet(2));
  const auto actor = system.spawn(counting(handled));
  const auto other = system.spawn(counting(handled));
  std::unique_ptr<send_guard> send;
  send = std::make_unique<send_guard>(cell_of(other));
  const casty::detail::worker_inbox& elsewhere = *send->to();
  send.reset();

  send = std::make_unique<send_guard>(cell_of(actor));
  const std::uint64_t hand_over = next_migration_epoch();
  REQUIRE(send->to() != &elsewhere);
  CHECK(has_inflight_sends(*send->to(), hand_over));
  CHECK_FALSE(has_inflight_sends(elsewhere, hand_over));
}

// Another system takes the cells of actors that have ended.
TEST_CASE(
    "runtime/messaging/inflight_sends: messages to stopped actors are counted in the system of "
    "their sender") {
  struct Pass {
    casty::actor_ref<Item> to;
  };
  constexpr int dead = 3000;  // more than a worker keeps for itself
  std::atomic<int> handled{0};
  casty::actor_system first(quiet(1));
  casty::actor_system second(quiet(1));
  const auto teller = first.spawn(behaviors::receive<Pass>([](const Pass& m) {
    m.to.tell(Item{});
    return behaviors::same;
  }));
  std::vector<casty::actor_ref<Item>> gone;
  for (int each = 0; each < dead; ++each) {
    gone.push_back(first.spawn(counting(handled)));
  }
  REQUIRE(first.drain());
  for (const auto& each : gone) {
    first.stop(each);
  }
  REQUIRE(first.drain());
  std::size_t taken_over = 0;
  for (int each = 0; each < 4 * dead; ++each) {
    const auto made = second.spawn(counting(handled));
    for (const auto& old_ref : gone) {
      taken_over += cell_of(made) == cell_of(old_ref) ? 1 : 0;
    }
  }
  CHECK(taken_over > 0);
  for (const auto& each : gone) {
    teller.tell(Pass{each});
  }
  REQUIRE(first.drain());
  REQUIRE(second.drain());
  CHECK(first.counts().dead == dead);
  CHECK(second.counts().dead == 0);
  CHECK(handled == 0);
}

TEST_CASE("runtime/messaging/inflight_sends: the slots of threads that have ended are used again") {
  std::atomic<int> handled{0};
  casty::actor_system system(quiet(1));
  const auto actor = system.spawn(counting(handled));
  const auto sends = [&] { std::thread([&] { actor.tell(Item{}); }).join(); };
  sends();
  const std::size_t slots_before = send_slots();

  for (int each = 0; each < 100; ++each) {
    sends();
  }
  CHECK(send_slots() == slots_before);
  REQUIRE(system.drain());
  CHECK(handled.load() == 101);
}

// Sends when the thread ends. A thread destroys its first thread-local object last.
struct late_sender {
  ~late_sender() {
    actor->tell(Item{});
    actor->tell(Item{});
  }
  const casty::actor_ref<Item>* actor = nullptr;
};

TEST_CASE(
    "runtime/messaging/inflight_sends: a message sent while its thread ends arrives, and delays no "
    "migration") {
  std::atomic<int> handled{0};
  casty::actor_system system(quiet(1));
  const auto actor = system.spawn(counting(handled));
  const auto sends = [&] {
    std::thread([&] {
      thread_local late_sender last;
      last.actor = &actor;
      actor.tell(Item{});
    }).join();
  };
  sends();
  const std::size_t slots_before = send_slots();

  for (int each = 0; each < 100; ++each) {
    sends();
  }
  CHECK(send_slots() == slots_before);
  REQUIRE(system.drain());
  CHECK(handled.load() == 303);
}

// Each of these threads has an announcement that another one had before.
TEST_CASE(
    "runtime/messaging/inflight_sends: threads start and end while migrations read what they "
    "publish") {
  std::atomic<int> handled{0};
  casty::actor_system system(quiet(1));
  const auto actor = system.spawn(counting(handled));
  constexpr int threads = 4;
  constexpr int lives = 50;
  constexpr int items = 100;
  std::atomic<int> running{threads};
  std::vector<std::thread> runners;
  for (int each = 0; each < threads; ++each) {
    runners.emplace_back([&] {
      for (int life = 0; life < lives; ++life) {
        std::thread([&] {
          for (int item = 0; item < items; ++item) {
            actor.tell(Item{});
          }
        }).join();
      }
      --running;
    });
  }

  // None waits for ever, whatever is sent meanwhile.
  casty::detail::worker_inbox& inbox = *casty::detail::home_of(cell_of(actor));
  while (running != 0) {
    const std::uint64_t hand_over = next_migration_epoch();
    while (has_inflight_sends(inbox, hand_over)) {
    }
  }
  for (std::thread& thread : runners) {
    thread.join();
  }
  REQUIRE(system.drain(casty::duration::seconds(60)));
  CHECK(handled.load() == threads * lives * items);
}

}  // namespace
