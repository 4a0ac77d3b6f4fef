#include "os/word_waits.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <thread>

#include <doctest/doctest.h>

namespace {

using casty::os::wait_for_change;
using casty::os::wake_waiters;
using std::chrono::nanoseconds;

TEST_CASE("os/word_waits: a wait ends at its deadline, unless the word differs") {
  const std::uint32_t word = 1;
  const nanoseconds soon =
      std::chrono::steady_clock::now().time_since_epoch() + std::chrono::milliseconds(2);

  CHECK_FALSE(wait_for_change(word, 1, soon));
  CHECK_FALSE(wait_for_change(word, 1, nanoseconds::min()));
  CHECK(wait_for_change(word, 0, nanoseconds::max()));
  CHECK(wait_for_change(word, 0, nanoseconds::min()));
}

TEST_CASE("os/word_waits: threads that take turns miss no wake-up") {
  constexpr std::uint32_t turns = 3000;
  std::array<std::thread, 3> threads;
  std::uint32_t turn = 0;
  for (std::uint32_t first = 0; first < threads.size(); ++first) {
    threads.at(first) = std::thread([&turn, first] {
      for (std::uint32_t own = first; own < turns; own += 3) {
        for (std::uint32_t seen = 0; (seen = __atomic_load_n(&turn, __ATOMIC_ACQUIRE)) != own;) {
          wait_for_change(turn, seen, nanoseconds::max() - nanoseconds(own % 2));
        }
        __atomic_store_n(&turn, own + 1, __ATOMIC_RELEASE);
        wake_waiters(turn);
      }
    });
  }
  for (std::thread& each : threads) {
    each.join();
  }

  CHECK(turn == turns);
}

}  // namespace
