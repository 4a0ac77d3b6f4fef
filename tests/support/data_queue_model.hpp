/// @file
/// The sequential model of a distributed queue, with its failed elements.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "support/data_models.hpp"

namespace support::data {

class queue_model {
 public:
  std::int64_t apply(const call& made, const model_limits& limits) {
    std::vector<job>& line = made.is_for_failed ? failed_ : jobs_;
    const auto first = std::ranges::find(line, 0, &job::claim);
    switch (made.function) {
      case verb::size:
        return std::ranges::count(line, 0, &job::claim);
      case verb::peek:
        return first == line.end() ? 0 : decoded(*first, limits);
      case verb::enqueue:
        if (!has_capacity(limits)) {
          return is_full;
        }
        add_last({made.id}, made, limits);
        return std::ranges::count(jobs_, 0, &job::claim);
      case verb::dequeue:
      case verb::reserve:
        return first == line.end() ? 0 : take(*first, made, limits);
      case verb::fail_first: {
        if (first == line.end()) {
          return 0;
        }
        const job moved{first->id};
        line.erase(first);
        failed_.push_back(moved);
        return 1;
      }
      case verb::retry_failed:
        return retry_failed(made.argument, limits);
      case verb::destroy: {
        bool had_jobs = !std::exchange(line, {}).empty();
        if (!made.is_for_failed) {
          had_jobs = !std::exchange(delayed_, {}).empty() || had_jobs;
          clock.timers.clear();
        }
        return had_jobs ? 1 : 0;
      }
      default:
        return apply_to_reservation(made, limits);
    }
  }

  void fire(const timer& due, const model_limits& limits) {
    const auto held = std::ranges::find(jobs_, due.id, &job::claim);
    if (held == jobs_.end()) {
      jobs_.push_back({due.id, delayed_.extract(due.id).mapped()});
    } else if (due.kind == timer::effect::ends_unused) {
      *held = {held->id, std::max<std::int64_t>(held->attempts - 1, 0)};
    } else {
      const verb function = due.kind == timer::effect::removes ? verb::ack : verb::nack;
      apply_to_reservation({.function = function, .argument = due.id}, limits);
    }
  }

  auto operator<=>(const queue_model&) const = default;

  model_clock clock;

 private:
  struct job {
    std::int64_t id = 0;
    std::int64_t attempts = 0;
    std::int64_t claim = 0;  // a reserved job keeps its place

    auto operator<=>(const job&) const = default;
  };

  [[nodiscard]] static std::int64_t decoded(const job& stored, const model_limits& limits) {
    return limits.has_own_load && is_poison(stored.id) ? is_unreadable : stored.id;
  }
  [[nodiscard]] bool has_capacity(const model_limits& limits) const {
    return limits.count == 0 || jobs_.size() + delayed_.size() < limits.count;
  }

  void add_last(const job& added, const call& made, const model_limits& limits) {
    if (made.time == duration()) {
      jobs_.push_back(added);
    } else {
      delayed_[added.id] = added.attempts;
      clock.set_deadline(added.id, made.time, made, limits);
    }
  }

  std::int64_t retry_failed(std::int64_t count_max, const model_limits& limits) {
    std::int64_t count = 0;
    for (; count < count_max && !failed_.empty() && has_capacity(limits); ++count) {
      jobs_.push_back(failed_.front());
      failed_.erase(failed_.begin());
    }
    return count;
  }

  // A `dequeue` that waits, or whose type may refuse an element, has two steps. The element uses
  // capacity until the second one.
  std::int64_t take(job& first, const call& made, const model_limits& limits) {
    using enum timer::effect;
    const std::int64_t element = decoded(first, limits);
    first.claim = made.id;
    first.attempts += limits.attempts_max == 0 ? 0 : 1;
    if (!made.result) {
      clock.give_up(made, ends_unused);
    }
    if (made.result || !made.has_kept_session) {
      clock.give_up(made);
    }
    if (made.function == verb::reserve) {
      clock.set_deadline(made.id, limits.reserve_for, made, limits);
      return element == is_unreadable || first.attempts == made.attempt ? element : is_impossible;
    }
    if (made.wait == duration() && !limits.has_own_load) {
      apply_to_reservation({.function = verb::ack, .argument = made.id}, limits);
    } else if (element != is_unreadable) {
      clock.timers.insert({made.id, removes, made.during});
    }
    return element;
  }

  std::int64_t apply_to_reservation(const call& made, const model_limits& limits) {
    const auto held = std::ranges::find(jobs_, made.argument, &job::claim);
    if (held == jobs_.end()) {
      return 0;
    }
    if (made.function == verb::extend) {
      clock.set_deadline(held->claim, limits.reserve_for, made, limits);
      return 1;
    }
    clock.cancel(std::exchange(held->claim, 0));
    const job ended = *held;
    const bool was_last = limits.attempts_max != 0 && ended.attempts >= limits.attempts_max;
    if (made.function == verb::ack) {
      jobs_.erase(held);
    } else if (made.function == verb::fail || was_last) {
      jobs_.erase(held);
      failed_.push_back({ended.id});
    } else if (made.time != duration()) {
      jobs_.erase(held);
      add_last(ended, made, limits);
    }
    return 1;
  }

  std::vector<job> jobs_;
  std::vector<job> failed_;
  std::map<std::int64_t, std::int64_t> delayed_;  // the attempts, by id
};

}  // namespace support::data
