#include <atomic>
#include <future>
#include <memory>
#include <utility>

#include <doctest/doctest.h>

#include "casty/actor.hpp"

namespace idle_stop_test {

namespace behaviors = casty::behaviors;
using casty::detail::ref_access;

struct Ball {
  unsigned throws_left;
  casty::actor_ref<Ball> other;
};
struct Decision {
  bool is_idle;
};

casty::behavior<Ball> player(std::atomic<unsigned>& catches) {
  return behaviors::receive<Ball>([&catches](casty::actor_context<Ball>& ctx, const Ball& m) {
    ++catches;
    if (m.throws_left != 0) {
      m.other.tell(Ball{m.throws_left - 1, ctx.self()});
    }
    return behaviors::same;
  });
}

// Requests the stop until it is granted.
void stop_when_idle(casty::actor_system& system, const casty::detail::actor_handle& stopped) {
  std::promise<void> granted;
  const auto request = [stopped](casty::actor_context<Decision>& ctx) {
    const casty::detail::actor_handle self = ref_access::get(ctx.self());
    casty::detail::stop_when_idle(stopped, ref_access::seal<Decision>(self, Decision{false}),
                                  ref_access::seal<Decision>(self, Decision{true}));
  };
  auto done = granted.get_future();
  system
      .spawn(behaviors::with_state<Decision>(
          std::make_shared<std::promise<void>>(std::move(granted)),
          [request](casty::actor_context<Decision>& ctx, std::shared_ptr<std::promise<void>>& end,
                    Decision m) {
            if (m.is_idle) {
              end->set_value();
            } else {
              request(ctx);
            }
            return behaviors::same;
          }))
      .tell(Decision{false});
  done.wait();
}

TEST_CASE("runtime/actor/idle_stop: messages between children on other threads are not lost") {
  constexpr unsigned throws = 5000;
  std::atomic<unsigned> catches = 0;
  casty::actor_system system({.workers = 2, .log = casty::log_level::off});
  const auto parent =
      system.spawn(behaviors::setup<Decision>([&](casty::actor_context<Decision>& ctx) {
        constexpr casty::spawn_options own_thread{.dispatcher = casty::dispatcher::blocking};
        const auto left = ctx.spawn(player(catches), "left", own_thread);
        left.tell(Ball{throws - 1, ctx.spawn(player(catches), "right", own_thread)});
        return behaviors::receive<Decision>(behaviors::ignore<Decision>);
      }));

  stop_when_idle(system, ref_access::get(parent));

  CHECK(catches == throws);
}

}  // namespace idle_stop_test
