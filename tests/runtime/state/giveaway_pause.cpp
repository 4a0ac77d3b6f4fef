#include "runtime/state/giveaway_pause.hpp"

#include <cstdint>

#include <doctest/doctest.h>

namespace {

using casty::detail::actor_key;

constexpr std::int64_t millisecond = 1'000'000;
constexpr actor_key witness{nullptr, 1};
constexpr actor_key stranger{nullptr, 2};

struct busy_worker {
  /// Gives actors away, and returns the length of the pause after the witness has come back.
  [[nodiscard]] std::int64_t pause_after_return() {
    pause.note_giveaway(witness, taker, now);
    pause.note_joined(witness, now += millisecond);
    const std::int64_t began = now;
    while (!pause.is_over(now)) {
      now += millisecond;
    }
    return (now - began) / millisecond;
  }

  casty::detail::worker_inbox taker;
  casty::detail::worker_inbox other;
  casty::detail::giveaway_pause pause;
  std::int64_t now = 0;
};

TEST_CASE_FIXTURE(busy_worker, "runtime/state/giveaway_pause: each return makes the pause longer") {
  for (const std::int64_t expected : {16, 256, 4000, 4000}) {
    CHECK(pause_after_return() == expected);
  }
}

TEST_CASE_FIXTURE(busy_worker, "runtime/state/giveaway_pause: a giveaway that holds resets it") {
  (void)pause_after_return();
  pause.note_giveaway(witness, taker, now);

  CHECK(pause_after_return() == 16);
}

TEST_CASE_FIXTURE(busy_worker, "runtime/state/giveaway_pause: the other actors may follow, too") {
  pause.note_giveaway(witness, taker, now);

  pause.note_following(taker, now);

  CHECK_FALSE(pause.is_over(now));
}

TEST_CASE_FIXTURE(busy_worker, "runtime/state/giveaway_pause: other joins cause no pause") {
  pause.note_giveaway(witness, taker, now);

  pause.note_joined(stranger, now);
  pause.note_following(other, now);
  pause.note_joined(witness, now += 500 * millisecond);

  CHECK(pause.is_over(now));
}

}  // namespace
