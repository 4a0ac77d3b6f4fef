/// @file
/// Subscribers of topics and watchers of keys that record what they receive.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "casty/ddata.hpp"
#include "casty/sharding/sharded.hpp"

namespace support::listeners {

struct Line {
  std::int64_t number = 0;
  std::string padding = {};
};
/// The listener takes no message for this time. 0: it stops.
struct Rest {
  std::int64_t milliseconds = 0;
};
using LineChanged = casty::key_changed<std::string, Line>;
struct Listener : casty::protocol<Rest, Line, LineChanged, casty::messages_missed> {};

/// The numbers of the lines, and these marks.
using received = std::vector<std::int64_t>;
inline constexpr std::int64_t absent = 0;
inline constexpr std::int64_t missed = -1;
inline constexpr std::int64_t follows_gap = -2;

inline casty::behavior<Listener> listener(received& log) {
  namespace behaviors = casty::behaviors;
  return behaviors::receive<Listener>(
      [](casty::actor_context<Listener>& ctx, Rest rest) -> casty::task<casty::behavior<Listener>> {
        if (rest.milliseconds == 0) {
          co_return behaviors::stopped;
        }
        auto sleeping = ctx.sleep(casty::duration::milliseconds(rest.milliseconds));
        co_await sleeping;
        co_return behaviors::same;
      },
      [&log](const Line& line) {
        log.push_back(line.number);
        return behaviors::same;
      },
      [&log](const LineChanged& change) {
        if (change.follows_gap) {
          log.push_back(follows_gap);
        }
        log.push_back(change.value ? change.value->number : absent);
        return behaviors::same;
      },
      [&log](const casty::messages_missed& /*gap*/) {
        log.push_back(missed);
        return behaviors::same;
      });
}

}  // namespace support::listeners
