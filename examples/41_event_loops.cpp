// An actor runs on a thread of the program: in an io_context, in a game loop, and on a pinned
// thread. It shares data with the other code of that thread, without a lock.
#include <pthread.h>
#include <sched.h>

#include <chrono>
#include <cstdio>
#include <exception>
#include <functional>
#include <thread>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "casty/actor.hpp"
#include "casty/runtime/local_worker.hpp"

using namespace std::chrono_literals;
namespace asio = boost::asio;
namespace behaviors = casty::behaviors;

struct Count {
  int left;
};

// Counts down with a timer, and then calls `on_zero` on the thread of its worker.
casty::behavior<Count> countdown(const std::function<void()>& on_zero) {
  return behaviors::receive<Count>([on_zero](casty::actor_context<Count>& ctx, Count m) {
    if (m.left == 0) {
      on_zero();
    } else {
      std::printf("%d, ", m.left);
      ctx.timers().once("next", Count{m.left - 1}, 5ms);
    }
  });
}

void in_io_context(casty::actor_system& system) {
  // part: an io_context
  asio::io_context io;
  auto work = asio::make_work_guard(io);
  const casty::local_worker worker(system, {.wake = [&io](auto run) { asio::post(io, run); }});

  system.spawn(countdown([&work] { work.reset(); }), "asio", {.on = &worker}).tell(Count{3});
  io.run();
  // end of part
  std::puts("the io_context has no more work");
}

void draw_frame(bool is_over) {
  if (is_over) {
    std::puts("game over");
  }
}

void in_game_loop(casty::actor_system& system) {
  // part: a game loop
  bool is_over = false;  // only this thread uses it
  casty::local_worker worker(system);

  system.spawn(countdown([&is_over] { is_over = true; }), "game", {.on = &worker}).tell(Count{3});
  while (!is_over) {
    worker.run_for(2ms);
    draw_frame(is_over);
  }
  // end of part
}

// macOS cannot pin threads.
void pin_to_current_core() {
#ifdef __linux__
  cpu_set_t cores;
  CPU_ZERO(&cores);
  CPU_SET(sched_getcpu(), &cores);
  pthread_setaffinity_np(pthread_self(), sizeof(cores), &cores);
#endif
}

void on_pinned_thread(casty::actor_system& system) {
  // part: a pinned thread
  casty::local_worker worker(system, {.bind_on_first_run = true});
  std::thread pinned([&worker] {
    pin_to_current_core();
    worker.run();
  });

  system.spawn(countdown([&worker] { worker.stop(); }), "pinned", {.on = &worker}).tell(Count{3});
  pinned.join();
  // end of part
  std::puts("the pinned thread has ended");
}

int main() try {
  casty::actor_system system("loops");
  in_io_context(system);
  in_game_loop(system);
  on_pinned_thread(system);
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
// 3, 2, 1, the io_context has no more work
// 3, 2, 1, game over
// 3, 2, 1, the pinned thread has ended
