/// @file
/// Coroutine types and awaitables like those of other libraries, and an actor that runs a task.
#pragma once

#include <coroutine>
#include <exception>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"

// The compiler calls the functions of promises and awaiters on objects.
// NOLINTBEGIN(readability-convert-member-functions-to-static)
namespace other_library {

/// Starts when it is awaited, and continues its caller by symmetric transfer.
class Lazy {
 public:
  struct promise_type {
    struct Transfer : std::suspend_always {
      [[nodiscard]] std::coroutine_handle<> await_suspend(
          std::coroutine_handle<promise_type> done) const noexcept {
        return done.promise().caller;
      }
    };
    Lazy get_return_object() { return Lazy(*this); }
    std::suspend_always initial_suspend() noexcept { return {}; }
    Transfer final_suspend() noexcept { return {}; }
    void return_value(int returned) { value = returned; }
    void unhandled_exception() { failure = std::current_exception(); }

    std::coroutine_handle<> caller = std::noop_coroutine();
    std::exception_ptr failure;
    int value = 0;
  };

  explicit Lazy(promise_type& promise)
      : frame_(std::coroutine_handle<promise_type>::from_promise(promise)) {}
  Lazy(Lazy&& other) noexcept : frame_(std::exchange(other.frame_, nullptr)) {}
  ~Lazy() {
    if (frame_) {
      frame_.destroy();
    }
  }

  void start() const { frame_.resume(); }
  [[nodiscard]] bool await_ready() const noexcept { return frame_.done(); }
  std::coroutine_handle<> await_suspend(std::coroutine_handle<> caller) noexcept {
    frame_.promise().caller = caller;
    return frame_;
  }
  [[nodiscard]] int await_resume() const {
    if (frame_.promise().failure) {
      std::rethrow_exception(frame_.promise().failure);
    }
    return frame_.promise().value;
  }

 private:
  std::coroutine_handle<promise_type> frame_;
};

template <class Awaitable>
Lazy lazily(Awaitable awaitable) {
  const int value = co_await awaitable;
  co_return value;
}

/// An awaiter that cannot be moved. The test completes it through `*open`.
struct Query {
  explicit Query(Query*& slot) : open(&slot) {}
  Query(Query&&) = delete;

  [[nodiscard]] bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> waiting) {
    handle = waiting;
    *open = this;
  }
  [[nodiscard]] int await_resume() const { return rows; }
  void complete(int found) {
    rows = found;
    handle.resume();
  }

  Query** open;
  std::coroutine_handle<> handle;
  int rows = 0;
};

struct Run {};
struct Get {
  casty::reply_to<int> reply_to;
};
struct Runner : casty::protocol<Run, Get> {};
using Context = casty::actor_context<Runner>;
using Body = std::function<casty::task<int>(Context&)>;

/// Runs `body` for each `Run`, and replies with the sum of the results.
inline casty::behavior<Runner> runner(Body body) {
  return casty::behaviors::with_state<Runner>(
      0,
      [body = std::move(body)](Context& ctx, int& sum,
                               Run) -> casty::task<casty::behavior<Runner>> {
        const int result = co_await body(ctx);
        sum += result;
        co_return casty::behaviors::same;
      },
      [](const int& sum, const Get& request) {
        request.reply_to.tell(sum);
        return casty::behaviors::same;
      });
}

struct Stage {
  casty::actor_ref<Runner> start(casty::behavior<Runner> first) {
    const auto actor = system.spawn(std::move(first), "runner");
    actor.tell(Run{});
    system.run();
    return actor;
  }
  int sum_of(const casty::actor_ref<Runner>& actor) { return system.ask<Get>(actor).get(); }
  int result_of(Body body) { return sum_of(start(runner(std::move(body)))); }
  void stop(const casty::actor_ref<Runner>& actor) {
    system.stop(actor);
    system.run();
  }
  [[nodiscard]] bool is_runner_alive() const { return system.living_actors().size() > 1; }
  void reply(int value) {
    for (const auto& each : std::exchange(requests, {})) {
      each.tell(value);
    }
  }
  void note(const casty::log_line& line) {
    log += line.text;
    for (const casty::log_field& each : line.fields) {
      if (each.value.type() == casty::log_value::kind::text) {
        log += ": " + std::string(each.value.text());
      }
    }
  }

  Query* query = nullptr;
  std::shared_ptr<int> token = std::make_shared<int>();  // its copies show what is alive
  std::string log;
  std::vector<casty::reply_to<int>> requests;
  casty::testkit::test_system system{
      1, {.log = casty::log_level::warning, .log_to = [this](const casty::log_line& line) {
            note(line);
          }}};
  casty::actor_ref<Get> server =
      system.spawn(casty::behaviors::receive<Get>([this](const Get& request) {
        requests.push_back(request.reply_to);
        return casty::behaviors::same;
      }));
};

inline casty::task<int> query_rows(Stage* stage) {
  const auto local = stage->token;
  const int rows = co_await Query(stage->query);
  ++*local;
  co_return rows;
}

}  // namespace other_library
// NOLINTEND(readability-convert-member-functions-to-static)
