// Lifecycle hooks, for example to open and close a connection. A child stops before its parent,
// also when the parent restarts.
#include <cstdio>
#include <exception>
#include <stdexcept>
#include <utility>

#include "casty/actor.hpp"

namespace behaviors = casty::behaviors;
using casty::behavior;

struct Query {
  int number;
};

// part: hooks
behavior<Query> connection() {
  return behaviors::with_lifecycle(
      behaviors::receive<Query>([](const Query& m) { std::printf("query %d\n", m.number); }),
      {.pre_start = [] { std::puts("connected"); }, .post_stop = [] { std::puts("closed"); }});
}
// end of part

behavior<Query> database() {
  auto answers = behaviors::setup<Query>([](casty::actor_context<Query>& ctx) {
    auto line = ctx.spawn(connection(), "connection");
    return behaviors::receive<Query>([line](const Query& m) {
      if (m.number < 0) {
        throw std::invalid_argument("a negative query");
      }
      line.tell(m);
    });
  });
  return behaviors::with_lifecycle(
      behaviors::supervise(std::move(answers), casty::one_for_one_strategy{}),
      {
          .pre_start = [](auto& ctx) { std::printf("%s starts\n", ctx.self().path().c_str()); },
          .post_stop = [] { std::puts("database stopped"); },
          .pre_restart =
              [](auto&, std::exception_ptr failure) {
                try {
                  std::rethrow_exception(failure);
                } catch (const std::exception& e) {
                  std::printf("restarts after: %s\n", e.what());
                }
              },
          .post_restart = [] { std::puts("database is back"); },
      });
}

// part: replace an actor
// Replaces its child by another one with the same name.
struct Reconnect {};
struct Client : casty::protocol<Reconnect, casty::terminated> {};

behavior<Client> client() {
  return behaviors::setup<Client>([](casty::actor_context<Client>& ctx) {
    const auto line = ctx.spawn(connection(), "connection");
    ctx.watch(line);
    return behaviors::receive<Client>(
        [line](auto& own, Reconnect) { own.stop(line); },
        [](const casty::terminated&) { return client(); });  // the name is free again
  });
}
// end of part

void run(casty::actor_system& system) {
  auto ref = system.spawn(database(), "database");
  ref.tell<Query>(1);
  system.drain();
  ref.tell<Query>(-1);
  ref.tell<Query>(2);
  system.drain();
  system.stop(ref);
  system.drain();
}

int main() {
  casty::actor_system system({.name = "data", .log = casty::log_level::off});
  run(system);
}
// /user/database starts
// connected
// query 1
// closed
// restarts after: a negative query
// database is back
// connected
// query 2
// closed
// database stopped
