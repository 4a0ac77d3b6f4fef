/// @file
/// An actor that runs the functions that it receives, and a minimal event loop, for the tests of
/// `local_worker`.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "casty/actor.hpp"
#include "casty/runtime/local_worker.hpp"

namespace support::local_views {

struct View;
using Context = casty::actor_context<View>;
struct Call {
  std::function<void(Context&)> function;
};
struct GetThread {
  casty::reply_to<std::thread::id> reply_to;
};
struct Spawn {
  casty::spawn_options options;
  casty::reply_to<casty::actor_ref<View>> reply_to;
};
struct View : casty::protocol<Call, GetThread, Spawn> {};

inline casty::behavior<View> view(const std::shared_ptr<void>& state = {}) {
  return casty::behaviors::receive<View>(
      [state](Context& ctx, const Call& m) {
        m.function(ctx);
        return casty::behaviors::same;
      },
      [](const GetThread& m) {
        m.reply_to.tell(std::this_thread::get_id());
        return casty::behaviors::same;
      },
      [](Context& ctx, const Spawn& m) {
        m.reply_to.tell(ctx.spawn(view(), {}, m.options));
        return casty::behaviors::same;
      });
}

/// A view that notes the thread on which its state is destroyed.
inline casty::behavior<View> view_noting_end(std::thread::id& thread) {
  return view(std::shared_ptr<void>(
      &thread, [](std::thread::id* noted) { *noted = std::this_thread::get_id(); }));
}

inline Call counting(int& count) {
  return {[&count](Context&) { ++count; }};
}

inline bool runs_on_caller(casty::actor_system& system, const casty::actor_ref<View>& actor) {
  return system.ask<GetThread>(actor).get() == std::this_thread::get_id();
}

inline casty::system_options quiet() { return {.workers = 2, .log = casty::log_level::off}; }

inline casty::errc error_of(const std::function<void()>& action) {
  try {
    action();
  } catch (const casty::error& failure) {
    return failure.code();
  }
  return {};
}

/// Has no timers and does not poll, so a lost wake-up hangs it.
class event_loop {
 public:
  [[nodiscard]] casty::local_worker_options options() {
    return {.wake = [this](const casty::local_run& run) { post(run); }};
  }
  void post(std::function<void()> event) {
    const std::lock_guard lock(mutex_);
    events_.push_back(std::move(event));
    ++posts_;
    has_event_.notify_one();
  }
  [[nodiscard]] std::function<void()> take() {
    std::unique_lock lock(mutex_);
    has_event_.wait(lock, [this] { return !events_.empty(); });
    std::function<void()> event = std::move(events_.front());
    events_.pop_front();
    return event;
  }
  void run_until(const std::function<bool()>& is_done) {
    while (!is_done()) {
      take()();
    }
  }
  [[nodiscard]] int posts() const { return posts_; }

 private:
  std::mutex mutex_;
  std::condition_variable has_event_;
  std::deque<std::function<void()>> events_;
  std::atomic<int> posts_ = 0;
};

}  // namespace support::local_views
