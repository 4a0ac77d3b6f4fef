/// @file
/// The measurements of one worker, for metrics and for the detection of stalls.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "runtime/state/cell.hpp"
#include "runtime/state/counter.hpp"
#include "runtime/state/message_tally.hpp"

namespace casty::detail {

struct loss;

/// Journals with a name of their own. All others share the number 0.
inline constexpr std::size_t named_journals_max = 8;

struct journal_stats {
  // By `journal_operation`.
  std::array<time_histogram, journal_operations> times;
  std::array<counter, journal_operations> failures;
  counter events;
  time_histogram recoveries;
};

/// @thread  The worker writes. Other threads read counters, histograms, and the fields that say so.
struct worker_stats {
  static constexpr std::int64_t resting = INT64_MIN;

  /// The time since the worker has begun its current round; 0 while it waits for work.
  [[nodiscard]] std::int64_t round_age(std::int64_t now) const noexcept {
    const std::int64_t began = load(busy_since);
    return began == resting || began > now ? 0 : now - began;
  }

  // Other threads read these two through `load`.
  const message_operations* handling = nullptr;  // the type of the last message; null: a transition
  std::int64_t busy_since = resting;

  counter busy_ns;  // of the rounds that have ended
  counter started;
  counter stopped;
  counter restarts;

  // One ask at a time is timed, and at most one between two checks.
  counter asks;
  bool may_time_ask = true;
  const ask_state* timed_ask = nullptr;
  std::int64_t timed_since = 0;
  time_histogram ask_times;

  std::int64_t check_at = INT64_MIN;  // see worker_checks.cpp
  // Or a long lap. Other threads read it through `load`.
  std::int64_t long_round_ended = INT64_MIN;
  struct {
    std::int64_t check_at = INT64_MIN;
    std::uint64_t first = 0;  // waiting messages when the growth began
    std::uint64_t last = 0;
    unsigned rises = 0;
  } backlog;
  struct {
    std::int64_t checked_at = 0;
    std::int64_t turns_left = 0;
    std::int64_t own_first_since = 0;  // when casty's own actors were last moved to the front
    std::int64_t next_reorder = 0;     // not before this time
  } lap;                               // see `worker::check_lap`

  // The last dead letter, so that a flood of equal ones takes no lock.
  struct {
    actor_key receiver = {};
    std::shared_ptr<loss> entry;
    std::int64_t second = 0;
    unsigned entries = 0;  // that the worker has added in that second
  } last_loss;

  // Only the sampler uses these.
  struct {
    std::uint64_t busy_ns = 0;
    std::int64_t log_at = INT64_MIN;
  } sampled;

  worker_timer journal_check;
  std::array<journal_stats, named_journals_max + 1> journals;
  message_tally messages;
};

}  // namespace casty::detail
