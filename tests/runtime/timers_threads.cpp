// The thread of the system's timers: no actor delays them.
#include "casty/runtime/timers.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "runtime/system/engine.hpp"

namespace {

using namespace std::chrono_literals;

namespace behaviors = casty::behaviors;
using casty::behavior;

constexpr casty::spawn_options on_own_thread{.dispatcher = casty::dispatcher::blocking};
constexpr auto long_enough = 60s;  // for what takes a millisecond

struct Ask {
  casty::reply_to<int> reply_to;
};
struct Block {
  std::promise<void>* entered;
  std::shared_future<void> until;
};
struct Tick {};
struct Blocked : casty::protocol<Ask, Block> {};

casty::system_options one_worker() {
  return {.name = "test", .workers = 1, .log = casty::log_level::off};
}

// Keeps the first worker in a handler for as long as it lives.
class busy_first_worker {
 public:
  explicit busy_first_worker(casty::actor_system& system) {
    std::promise<void> entered;
    const auto blocked =
        system.spawn(behaviors::receive<Blocked>(behaviors::ignore<Ask>, [](const Block& m) {
          m.entered->set_value();
          m.until.wait();
          return behaviors::same;
        }));
    blocked.tell(Block{&entered, end_.get_future().share()});
    entered.get_future().wait();
  }
  busy_first_worker(const busy_first_worker&) = delete;
  busy_first_worker& operator=(const busy_first_worker&) = delete;
  ~busy_first_worker() { end_.set_value(); }

 private:
  std::promise<void> end_;
};

bool comes(std::promise<void>& from) {
  return from.get_future().wait_for(long_enough) == std::future_status::ready;
}

behavior<Ask> silent(std::vector<casty::reply_to<int>>& replies) {
  return behaviors::receive<Ask>([&replies](const Ask& m) {
    replies.push_back(m.reply_to);
    return behaviors::same;
  });
}

TEST_CASE("runtime/actor/timers: a busy first worker does not delay the timers of the system") {
  std::promise<void> scheduled;
  std::promise<void> ticked;
  casty::actor_system system(one_worker());
  const auto once = [](std::promise<void>& seen) {
    return behaviors::receive<Tick>([&seen](Tick) {
      seen.set_value();
      return behaviors::stopped;
    });
  };
  const auto first = system.spawn(once(scheduled), {}, on_own_thread);
  const auto second = system.spawn(once(ticked), {}, on_own_thread);
  const busy_first_worker busy(system);

  system.schedule("once", first, Tick{}, 1ms);
  system.tick("again", second, Tick{}, 1ms);

  CHECK(comes(scheduled));
  CHECK(comes(ticked));
}

TEST_CASE("runtime/actor/timers: a busy first worker does not delay the timeouts of futures") {
  std::vector<casty::reply_to<int>> replies;
  std::promise<void> called;
  std::promise<void> resumed;
  casty::actor_system system(one_worker());
  const auto unanswering = system.spawn(silent(replies), {}, on_own_thread);
  const auto awaits =
      system.spawn(behaviors::receive<Tick>([&](Tick) -> casty::task<behavior<Tick>> {
                     const casty::result<int> reply =
                         co_await system.ask<Ask>(unanswering).within(1ms).outcome();
                     CHECK(reply.error() == casty::errc::timeout);
                     resumed.set_value();
                     co_return behaviors::same;
                   }),
                   {}, on_own_thread);
  const busy_first_worker busy(system);

  system.ask<Ask>(unanswering).within(1ms).then([&](const casty::result<int>& reply) {
    CHECK(reply.error() == casty::errc::timeout);
    called.set_value();
  });
  awaits.tell(Tick{});

  CHECK(comes(called));
  CHECK(comes(resumed));
}

TEST_CASE("runtime/actor/timers: the first timer starts a thread for timers, and only one") {
  casty::actor_system system(one_worker());
  const casty::detail::worker_pool& inside = pool_of(*casty::detail::services_of(system));
  const auto to = system.spawn(behaviors::receive<Blocked>(
      [](const Ask& m) {
        m.reply_to.tell(1);
        return behaviors::same;
      },
      behaviors::ignore<Block>));

  CHECK(system.ask<Ask>(to).get() == 1);
  system.cancel_schedule("none");
  CHECK(inside.dedicated_workers.empty());

  for (int each = 0; each < 3; ++each) {
    system.schedule("once", to, Ask{casty::ignored}, 1h);
    system.ask<Ask>(to).then([](const casty::result<int>&) {});
  }
  CHECK(inside.dedicated_workers.size() == 1);
}

TEST_CASE("runtime/actor/timers: a callback after a timeout must not block on actors") {
  std::vector<casty::reply_to<int>> replies;
  std::promise<void> called;
  casty::actor_system system(one_worker());
  const auto unanswering = system.spawn(silent(replies));

  system.ask<Ask>(unanswering).within(1ms).then([&](const casty::result<int>&) {
    casty::errc failure{};
    try {
      (void)system.ask<Ask>(unanswering).get();
    } catch (const casty::error& thrown) {
      failure = thrown.code();
    }
    CHECK(failure == casty::errc::would_block);
    called.set_value();
  });

  CHECK(comes(called));
}

TEST_CASE("runtime/actor/timers: a callback gets the reply of an actor that stops") {
  int replied = 0;
  {
    casty::actor_system system(one_worker());
    std::vector<casty::reply_to<int>> replies;
    const auto replies_last = system.spawn(behaviors::with_lifecycle(
        silent(replies), {.post_stop = [&replies] { replies.front().tell(7); }}));
    system.ask<Ask>(replies_last).within(1h).then([&](const casty::result<int>& reply) {
      replied = reply.value_or(-1);
    });
    CHECK(system.drain());
    CHECK(system.terminate());
  }
  CHECK(replied == 7);
}

}  // namespace
