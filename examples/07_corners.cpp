// Less common cases: protocols that refer to each other, reply_to at any position, move-only
// messages and replies, and compile-time checks.
#include <cstdio>
#include <memory>
#include <string>
#include <utility>

#include "casty/actor.hpp"

namespace behaviors = casty::behaviors;

// 1. Two protocols that refer to each other. This needs forward declarations, so they are structs
//    instead of aliases.
struct Pinger;
struct Ponger;
struct Ping {
  casty::actor_ref<Pinger> from;
  int left;
};
struct Pong {
  casty::actor_ref<Ponger> from;
  int left;
};
struct Ponger : casty::protocol<Ping> {};
struct Pinger : casty::protocol<Pong> {};

casty::behavior<Ponger> ponger() {
  return behaviors::receive<Ponger>([](casty::actor_context<Ponger>& ctx, const Ping& m) {
    m.from.tell(Pong{ctx.self(), m.left});
  });
}
casty::behavior<Pinger> pinger() {
  return behaviors::receive<Pinger>([](casty::actor_context<Pinger>& ctx, const Pong& m) {
    if (m.left == 0) {
      std::puts("done");
      return behaviors::stopped;
    }  // same and stopped have one type, so the lambda needs no declared result type
    m.from.tell(Ping{ctx.self(), m.left - 1});
    return behaviors::same;
  });
}

// 2. reply_to as the first, middle and last field; a move-only message, and a move-only reply.
struct First {
  casty::reply_to<int> reply_to;
  int n;
};
struct Middle {
  int n;
  casty::reply_to<int> reply_to;
  std::string text;
};
struct Load {
  std::unique_ptr<int> value;
  casty::reply_to<std::unique_ptr<int>> reply_to;
};
struct Shapes : casty::protocol<First, Middle, Load> {};

// 3. Handlers can be functions. They take the message by value, by const& or by &&, with or without
//    the context.
int first(const First& m) { return m.n; }
casty::behavior<Shapes> shapes() {
  return behaviors::receive<Shapes>(
      &first,
      [](casty::actor_context<Shapes>&, Middle m) { return m.n + static_cast<int>(m.text.size()); },
      [](Load&& m) {
        *m.value += 1;
        return std::move(m.value);
      });
}

// 4. Protocols and refs can be checked at compile time.
static_assert(casty::accepts<Shapes, First> && !casty::accepts<Shapes, int>);
static_assert(std::is_convertible_v<casty::actor_ref<Shapes>, casty::actor_ref<First>>);
static_assert(!std::is_convertible_v<casty::actor_ref<First>, casty::actor_ref<Shapes>>);
static_assert(!casty::detail::fits<Shapes, casty::no_state, decltype(&first)>);

void run(casty::actor_system& system) {
  auto a = system.spawn(pinger());
  a.tell(Pong{system.spawn(ponger()), 3});
  auto ref = system.spawn(shapes());
  std::printf("%d %d %d\n", system.ask<First>(ref, 1).get(),
              system.ask<Middle>(ref, 1, "two").get(),
              *system.ask<Load>(ref, std::make_unique<int>(3)).get());
}

int main() {
  casty::actor_system system("corners");
  run(system);
}
// In any order:
// done
// 1 4 4
