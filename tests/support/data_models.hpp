/// @file
/// Sequential models of the structures of distributed data, for `testkit::linearizable`.
///
/// A model has no waiters: a wait takes effect at one moment, like any other call. Changes without
/// a call, such as an expiry, are timers. The test only has bounds for their times, so the state of
/// the search is the set of all models that fit the calls so far.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/testkit/linearizability.hpp"

namespace support::data {

using casty::duration;

enum class verb : std::uint8_t {
  get,
  contains,
  peek,
  size,  // the last one that only reads
  increment,
  put,
  compare_and_set,
  expire,
  erase,
  enqueue,
  fail_first,
  retry_failed,
  destroy,
  dequeue,
  reserve,
  hold,
  arrive,
  ack,
  nack,
  fail,
  extend,
  release,
};

inline constexpr std::int64_t is_full = -1;
inline constexpr std::int64_t is_unreadable = -2;
inline constexpr std::int64_t is_impossible = -3;

struct period {
  duration from = {};
  duration to = duration::max();

  auto operator<=>(const period&) const = default;
};

/// One call of a handle, and what its caller has observed.
struct call {
  [[nodiscard]] bool is_claim() const {
    return function >= verb::dequeue && function <= verb::arrive;
  }
  [[nodiscard]] bool is_denied() const {
    return result == (function == verb::enqueue ? is_full : 0);
  }

  verb function = verb::get;
  std::int64_t id = 0;  // also the value that it stores
  /// The expected value, the amount, or the id of the claim that it ends.
  std::int64_t argument = 0;
  duration time = {};  // a lifetime or delay; 0: none
  duration wait = {};
  bool is_for_failed = false;

  period during = {};
  /// 0 for false and for nothing. Empty: the call may have had its effect, or none.
  std::optional<std::int64_t> result = {};
  std::int64_t attempt = 0;
  bool is_refused = false;  // without an effect
  /// The claim ends within this period, without a call that reports it.
  std::optional<period> given_up = {};
  bool has_kept_session = false;  // until the end of `given_up`
};

struct model_limits {
  [[nodiscard]] duration drift_in(duration time) const {
    return duration::nanoseconds(time.count() / (1'000'000 - drift_ppm) * drift_ppm + drift_ppm);
  }
  [[nodiscard]] duration end_of_wait(const call& made) const {
    return made.during.from + std::max(made.wait - drift_in(made.wait), duration());
  }

  std::int64_t drift_ppm = 0;
  duration wall_error = {};  // by which changes of the owner can move a deadline
  std::uint32_t count = 0;   // permits, parties or capacity
  duration reserve_for = {};
  std::uint32_t attempts_max = 0;
  bool has_own_load = false;
};

[[nodiscard]] constexpr bool is_poison(std::int64_t element) { return element % 8 == 0; }

struct timer {
  enum class effect : std::uint8_t { deadline, ends, ends_unused, removes };

  std::int64_t id;
  effect kind;
  period due;

  auto operator<=>(const timer&) const = default;
};

struct model_clock {
  void set_deadline(std::int64_t id, duration time, const call& made, const model_limits& limits) {
    std::erase_if(timers, [&](const timer& each) {
      return each.id == id && each.kind == timer::effect::deadline;
    });
    if (time != duration()) {
      const duration error = limits.drift_in(time) + limits.wall_error;
      timers.insert(
          {id, timer::effect::deadline, {now + time - error, made.during.to + time + error}});
    }
  }
  void give_up(const call& made, timer::effect kind = timer::effect::ends) {
    if (made.given_up) {
      timers.insert({made.id, kind, *made.given_up});
    }
  }
  void cancel(std::int64_t id) {
    std::erase_if(timers, [&](const timer& each) { return each.id == id; });
  }
  /// False if the period is over, or if a timer must fire before it.
  [[nodiscard]] bool advance_into(const period& next) {
    now = std::max(now, next.from);
    return now <= next.to &&
           std::ranges::all_of(timers, [&](const timer& each) { return now <= each.due.to; });
  }
  auto operator<=>(const model_clock&) const = default;

  duration now;  // a lower bound
  std::set<timer> timers;
};

/// A counter, or one key of a map or set.
struct entry_model {
  std::int64_t apply(const call& made, const model_limits& limits) {
    const std::int64_t existed = value ? 1 : 0;
    const std::int64_t former = value.value_or(0);
    const auto store = [&](std::optional<std::int64_t> next) {
      value = next;
      clock.set_deadline(0, next ? made.time : duration(), made, limits);
    };
    switch (made.function) {
      case verb::increment:
        value = former + made.argument;
        if (clock.timers.empty()) {
          store(value);
        }
        return former + made.argument;
      case verb::put:
        store(made.id);
        return 1 - existed;
      case verb::compare_and_set:
        if (former == made.argument) {
          store(made.id);
        }
        return former == made.argument ? 1 : 0;
      case verb::expire:
        store(value);
        return existed;
      case verb::erase:
        store(std::nullopt);
        return existed;
      default:
        return made.function == verb::get ? former : existed;
    }
  }
  void fire(const timer& /*due*/, const model_limits& /*limits*/) { value.reset(); }
  auto operator<=>(const entry_model&) const = default;

  model_clock clock;
  std::optional<std::int64_t> value;
};

/// A lock or semaphore. The result of `hold` is its fencing token.
struct permit_model {
  std::int64_t apply(const call& made, const model_limits& limits) {
    if (made.function == verb::release) {
      clock.cancel(made.argument);
      return static_cast<std::int64_t>(holders.erase(made.argument));
    }
    if (holders.size() == limits.count) {
      return 0;
    }
    holders.insert(made.id);
    clock.give_up(made);
    token = made.result ? std::max(token + 1, *made.result) : token;
    return token;
  }
  void fire(const timer& due, const model_limits& /*limits*/) { holders.erase(due.id); }
  auto operator<=>(const permit_model&) const = default;

  model_clock clock;
  std::set<std::int64_t> holders;
  std::int64_t token = 0;
};

/// Each party that waits is a timer. A party that has passed cannot withdraw, and a party that has
/// timed out must withdraw before its round is complete.
struct barrier_model {
  std::int64_t apply(const call& made, const model_limits& limits) {
    using enum timer::effect;
    if (made.function != verb::arrive) {
      return std::ssize(clock.timers);
    }
    clock.give_up(made);
    if (made.is_denied()) {
      clock.timers.insert({made.id, deadline, {limits.end_of_wait(made), made.during.to}});
    } else if (made.result) {
      clock.timers.insert({made.id, ends, {duration::max(), made.during.to}});
    }
    if (clock.timers.size() == limits.count &&
        std::ranges::count(std::exchange(clock.timers, {}), deadline, &timer::kind) != 0) {
      clock.now = duration::max();  // no call can follow
    }
    return made.result.value_or(0);
  }
  void fire(const timer& /*due*/, const model_limits& /*limits*/) {}
  auto operator<=>(const barrier_model&) const = default;

  model_clock clock;
};

/// Whether the calls on one structure are linearizable. `unordered` has positions in `calls`.
template <class Model>
casty::testkit::linearizability_result check_calls(const std::vector<call>& calls,
                                                   const model_limits& limits) {
  // A wait must not end early. So it is denied at a moment after its time.
  const auto period_of = [&](const call& made) {
    const bool is_over = made.is_denied() && made.function != verb::arrive;
    return period{is_over ? limits.end_of_wait(made) : made.during.from, made.during.to};
  };
  const auto apply = [&](std::set<Model>& models, const call* made) {
    std::set<Model> visited = std::exchange(models, {});
    for (std::vector<Model> open(visited.begin(), visited.end()); !open.empty();) {
      Model model = std::move(open.back());
      open.pop_back();
      for (const timer& each : model.clock.timers) {
        if (each.due.from > made->during.to) {
          continue;
        }
        if (Model later = model; later.clock.advance_into(each.due)) {
          later.clock.cancel(each.id);
          later.fire(each, limits);
          if (visited.insert(later).second) {
            open.push_back(std::move(later));
          }
        }
      }
      if (model.clock.advance_into(period_of(*made))) {
        if (!made->result) {
          models.insert(model);
        }
        if (const std::int64_t result = model.apply(*made, limits);
            result == made->result.value_or(result)) {
          models.insert(std::move(model));
        }
      }
    }
    return !models.empty();
  };
  std::vector<casty::testkit::history_entry<const call*, bool>> entries;
  entries.reserve(calls.size());
  for (const call& each : calls) {
    const auto [from, to] = period_of(each);
    entries.push_back({{}, &each, std::min(from, to), true, to});
  }
  return casty::testkit::linearizable(entries, std::set{Model()}, apply);
}

}  // namespace support::data
