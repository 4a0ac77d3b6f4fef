/// @file
/// Checks whether a history of concurrent operations is linearizable: whether each operation could
/// have taken effect at one moment between its start and its end.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/core/duration.hpp"

namespace casty::testkit {

/// One operation. All times of a history are from the same clock. Operations whose times touch are
/// concurrent.
template <class Request, class Reply>
struct history_entry {
  std::string key = {};  ///< operations on different keys are independent
  Request request = {};
  duration start = {};
  /// Empty if the outcome is unknown, as after a timeout. Such an operation never ends, and may
  /// have had no effect. Leave out unknown reads: they only slow down the search.
  std::optional<Reply> reply = {};
  duration end = {};
  std::uint64_t process = 0;  ///< only for the text of a result
};

enum class linearizability : std::uint8_t {
  yes,
  no,
  undecided,  ///< the search has reached its limit
};

struct linearizability_result {
  linearizability verdict = linearizability::yes;
  /// For `no`: the positions in the history of the operations that could follow the longest valid
  /// order. The model refuses each of them there, or all that can follow it.
  std::vector<std::size_t> unordered = {};
  /// For `no` and `undecided`: a description for people.
  std::string text = {};

  explicit operator bool() const noexcept { return verdict == linearizability::yes; }
};

namespace detail {

struct timed_operation {
  const std::string* key;
  duration start;
  std::optional<duration> end;
  std::uint64_t process;
};

/// The number of the state after an operation; empty if its reply differs. State 0 is the first.
using model_step =
    std::function<std::optional<std::uint32_t>(std::uint32_t state, std::size_t operation)>;

/// @throws  `casty::error` with bad_argument.
[[nodiscard]] linearizability_result search_order(const std::vector<timed_operation>& operations,
                                                  const model_step& step, std::uint64_t steps_max);

}  // namespace detail

/// Checks a history against a sequential model, for each key on its own:
///
///     apply: (State&, const Request&) -> Reply
///
/// A `State` is copied, and ordered with `<`. Replies are compared with `==`.
///
/// @param initial    The state of each key before its first operation.
/// @param steps_max  For each key. The search can take exponential time in the number of
///                   concurrent operations; memory grows with the steps.
/// @throws  `casty::error` with bad_argument if an operation ends before it starts.
/// @source  Wing and Gong 1993, with the table of visited states of Lowe 2017, "Testing for
///          linearizability".
template <class Request, class Reply, class State, class Apply>
  requires std::invocable<const Apply&, State&, const Request&>
[[nodiscard]] linearizability_result linearizable(
    const std::vector<history_entry<Request, Reply>>& history, const State& initial,
    const Apply& apply, std::uint64_t steps_max = 5'000'000) {
  std::vector<detail::timed_operation> operations;
  operations.reserve(history.size());
  for (const history_entry<Request, Reply>& each : history) {
    operations.push_back(
        {&each.key, each.start, each.reply ? std::optional(each.end) : std::nullopt, each.process});
  }
  std::map<State, std::uint32_t> numbers{{initial, 0}};
  std::vector<const State*> states{&numbers.begin()->first};
  const auto step = [&](std::uint32_t from, std::size_t at) -> std::optional<std::uint32_t> {
    State state = *states[from];
    const Reply reply = apply(state, history[at].request);
    if (const std::optional<Reply>& seen = history[at].reply; seen && !(*seen == reply)) {
      return std::nullopt;
    }
    const auto [known, is_new] =
        numbers.try_emplace(std::move(state), static_cast<std::uint32_t>(states.size()));
    if (is_new) {
      states.push_back(&known->first);
    }
    return known->second;
  };
  return detail::search_order(operations, step, steps_max);
}

}  // namespace casty::testkit
