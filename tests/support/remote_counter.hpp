/// @file
/// A counter for tests with several nodes, a directory that passes on refs to it, and its watcher.
#pragma once

#include <cstdint>

#include "casty/actor.hpp"
#include "casty/cluster.hpp"

namespace support {

using casty::actor_ref;
namespace behaviors = casty::behaviors;

struct GetCount {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Halt {};
struct Counter : casty::protocol<GetCount, Halt> {};
struct GetCounter {
  casty::reply_to<actor_ref<Counter>> reply_to;
};
struct Directory : casty::protocol<GetCounter> {};
struct Watcher : casty::protocol<casty::terminated> {};

inline casty::behavior<Counter> counter() {
  return behaviors::with_state<Counter>(
      std::uint64_t{0},
      [](std::uint64_t& count, const GetCount& m) {
        m.reply_to.tell(++count);
        return behaviors::same;
      },
      [](std::uint64_t&, Halt) { return behaviors::stopped; });
}

inline casty::behavior<Directory> directory(const actor_ref<Counter>& listed) {
  return behaviors::receive<Directory>([listed](const GetCounter& m) {
    m.reply_to.tell(listed);
    return behaviors::same;
  });
}

inline casty::behavior<Watcher> watcher(const actor_ref<Counter>& target, int& terminated_count) {
  return behaviors::setup<Watcher>([target, &terminated_count](casty::actor_context<Watcher>& ctx) {
    ctx.watch(target);
    return behaviors::receive<Watcher>([&terminated_count](const casty::terminated&) {
      ++terminated_count;
      return behaviors::same;
    });
  });
}

}  // namespace support
