/// @file
/// An actor that runs the functions which a test sends to it, and actors that it can ask.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "casty/actor.hpp"

namespace support::scripted {

struct Asker;
using context = casty::actor_context<Asker>;

struct Run {
  std::function<void(context&)> step;
};
struct Await {
  std::function<casty::task<void>(context&)> step;
};
struct Asker : casty::protocol<Run, Await> {};

/// Restarts if a function throws.
inline casty::behavior<Asker> asker() {
  return casty::behaviors::supervise(
      casty::behaviors::receive<Asker>(
          [](context& ctx, const Run& m) {
            m.step(ctx);
            return casty::behaviors::same;
          },
          [](context& ctx, Await m) -> casty::task<casty::behavior<Asker>> {
            auto running = m.step(ctx);
            co_await running;
            co_return casty::behaviors::same;
          }),
      casty::one_for_one_strategy{});
}

struct Get {
  casty::reply_to<int> reply_to;
};
using kept_replies = std::vector<casty::reply_to<int>>;

inline casty::behavior<Get> replying(int value) {
  return casty::behaviors::receive<Get>([value](const Get& m) {
    m.reply_to.tell(value);
    return casty::behaviors::same;
  });
}

/// Leaves the replies to the test.
inline casty::behavior<Get> keeping(kept_replies& kept) {
  return casty::behaviors::receive<Get>([&kept](Get m) {
    kept.push_back(std::move(m.reply_to));
    return casty::behaviors::same;
  });
}

}  // namespace support::scripted
