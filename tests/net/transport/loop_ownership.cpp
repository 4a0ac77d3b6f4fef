#include "net/transport/loop_ownership.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <thread>

#include <doctest/doctest.h>

namespace {

using casty::net::loop_ownership;

TEST_CASE("net/transport/loop_ownership: only one thread has the loop at a time") {
  loop_ownership ownership;
  CHECK(ownership.try_take_as_guest());
  CHECK_FALSE(ownership.try_take_as_guest());
  CHECK_FALSE(ownership.is_owners());
  ownership.give_back(true);
  CHECK(ownership.try_take_as_guest());
}

TEST_CASE(
    "net/transport/loop_ownership: the owner takes the loop without guests, and gives it up on "
    "request") {
  loop_ownership ownership;
  std::jthread owner([&] {
    while (ownership.take_as_owner()) {
      while (!ownership.is_wanted()) {
        std::this_thread::yield();
      }
      ownership.give_back_as_owner();
    }
  });
  while (!ownership.is_owners()) {
    std::this_thread::yield();
  }
  CHECK_FALSE(ownership.try_take_as_guest());
  while (!ownership.try_take_as_guest()) {
    ownership.want();
    std::this_thread::yield();
  }
  CHECK_FALSE(ownership.is_owners());
  ownership.give_back(true);
  while (!ownership.is_owners()) {
    std::this_thread::yield();
  }
  ownership.end();
  ownership.want();
}

TEST_CASE("net/transport/loop_ownership: the owner takes the loop if guests come too rarely") {
  loop_ownership ownership;
  std::atomic<bool> has_led{false};
  std::jthread owner([&] {
    while (ownership.take_as_owner()) {
      has_led = true;
      ownership.give_back_as_owner();
    }
  });
  while (!has_led) {
    if (ownership.try_take_as_guest()) {
      ownership.give_back(false);
    }
    std::this_thread::yield();
  }
  ownership.end();
}

TEST_CASE(
    "net/transport/loop_ownership: a sleeping owner wakes when the guest leaves, and at the end") {
  for (const bool leaves : {true, false}) {
    loop_ownership ownership;
    REQUIRE(ownership.try_take_as_guest());
    std::atomic<bool> has_led{false};
    std::jthread owner([&] {
      while (ownership.take_as_owner()) {
        has_led = true;
        ownership.give_back_as_owner();
      }
    });
    if (leaves) {
      ownership.give_back(true);
      while (!has_led) {
        std::this_thread::yield();
      }
    }
    ownership.end();
  }
}

TEST_CASE("net/transport/loop_ownership: writes of one holder are visible to the next") {
  constexpr unsigned turns = 20'000;
  loop_ownership ownership;
  std::uint64_t done = 0;
  std::atomic<bool> is_over{false};
  std::jthread owner([&] {
    while (ownership.take_as_owner()) {
      while (!ownership.is_wanted() && !is_over) {
        ++done;
      }
      ownership.give_back_as_owner();
    }
  });
  const auto visit = [&] {
    for (unsigned left = turns; left > 0;) {
      if (ownership.try_take_as_guest()) {
        ++done;
        --left;
        ownership.give_back(true);
      } else {
        ownership.want();
        std::this_thread::yield();
      }
    }
  };
  std::jthread one(visit);
  std::jthread other(visit);
  one.join();
  other.join();
  is_over = true;
  ownership.end();
  owner.join();
  CHECK(done >= 2 * turns);
}

TEST_CASE("net/transport/loop_ownership: a sleeping guest wakes when the owner gives the loop up") {
  loop_ownership ownership;
  REQUIRE(ownership.take_as_owner());
  const std::atomic<bool> is_interrupted{false};
  std::jthread owner([&] {
    while (!ownership.is_wanted()) {
      std::this_thread::yield();
    }
    ownership.give_back_as_owner();
  });

  ownership.want();
  ownership.wait_for_owner(std::chrono::steady_clock::time_point::max(), is_interrupted);

  CHECK(ownership.try_take_as_guest());
}

}  // namespace
