#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>

#include <doctest/doctest.h>

#include "casty/actor.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Churn {};
struct Ping {
  casty::reply_to<int> reply_to;
};

casty::behavior<Ping> one_reply() {
  return behaviors::receive<Ping>([](const Ping& m) {
    m.reply_to.tell(1);
    return behaviors::stopped;
  });
}

// Uses more cells and blocks than a thread keeps, so its worker often holds the lock of a depot.
casty::behavior<Churn> churner(const std::atomic<bool>& is_over) {
  return behaviors::receive<Churn>([&](casty::actor_context<Churn>& ctx, Churn) {
    for (int each = 0; each < 5000; ++each) {
      ctx.spawn(one_reply()).tell(Ping{casty::ignored});
    }
    if (!is_over) {
      ctx.self().tell(Churn{});
    }
    return behaviors::same;
  });
}

int status_of_child_with_a_system() {
  const pid_t child = ::fork();
  if (child == 0) {
    ::alarm(30);  // ends a child that hangs
    int reply = 0;
    {
      casty::actor_system system({.name = "child", .workers = 1});
      reply = system.ask<Ping>(system.spawn(one_reply())).get();
    }
    std::_Exit(reply == 1 ? 0 : 1);
  }
  int status = -1;
  ::waitpid(child, &status, 0);
  return status;
}

TEST_CASE("runtime/threads_fork: a child of a busy process runs and ends a system of its own") {
  std::atomic<bool> is_over = false;
  casty::actor_system system({.name = "parent", .workers = 2});
  system.spawn(churner(is_over)).tell(Churn{});
  system.spawn(churner(is_over)).tell(Churn{});

  int status = 0;
  for (int children = 0; children < 100 && status == 0; ++children) {
    status = status_of_child_with_a_system();
  }
  is_over = true;

  CHECK(status == 0);
}

}  // namespace
