/// @file
/// The simulated world: time, random numbers and events, on one thread. Everything is drawn from a
/// seed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <exception>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/testkit/test_system.hpp"

namespace casty::simulation {

/// The process of a node, which runs beside other processes. Its turns take time.
class process {
 public:
  process() = default;
  process(const process&) = delete;
  process& operator=(const process&) = delete;
  virtual ~process() = default;
  /// Runs one turn. False if there is nothing to do now.
  virtual bool turn() noexcept = 0;
  /// When there is something to do again, in the time of the world.
  [[nodiscard]] virtual duration next_due() const noexcept = 0;
};

/// The number of a process in the world, from 1.
using process_number = std::uint32_t;
inline constexpr process_number nobody = 0;

/// @thread  One.
class world {
 public:
  explicit world(std::uint64_t seed) noexcept : generator_(seed) {}
  world(const world&) = delete;
  world& operator=(const world&) = delete;

  [[nodiscard]] duration now() const noexcept { return now_; }
  [[nodiscard]] std::uint64_t random() noexcept { return generator_.next(); }
  /// Uniform below `bound`, which is not 0.
  [[nodiscard]] std::uint64_t below(std::uint64_t bound) noexcept {
    return generator_.next() % bound;
  }
  [[nodiscard]] duration below(duration bound) noexcept {
    return duration::nanoseconds(
        static_cast<std::int64_t>(below(static_cast<std::uint64_t>(bound.count()))));
  }

  /// Schedules an event in the process with this number. It does not happen while the process is
  /// paused. An event of `nobody` belongs to no process.
  void at(duration time, std::function<void()> then, process_number process = nobody);
  /// The same after a random delay of up to 2 ms.
  void post(std::function<void()> then, process_number process = nobody) {
    at(now_ + below(duration::milliseconds(2)), std::move(then), process);
  }

  [[nodiscard]] process_number add(process& runs);
  /// The process gets no more turns and events.
  void remove(process_number process);
  /// The process may have something to do.
  void wake(process_number process);
  void pause(process_number process);
  void resume(process_number process);
  [[nodiscard]] bool is_paused(process_number process) const noexcept {
    return process != nobody && places_[process - 1].is_paused;
  }
  /// Makes the turns of a process take `times` as long.
  void slow_down(process_number process, std::uint32_t times) { at_(process).slowness = times; }

  /// Drops all events that have not happened.
  void drop_events() { events_.clear(); }

  /// Runs the next event or turn. If that is after `until`, only advances the time to `until`, and
  /// returns false. Fails during a check, because no time may pass then.
  bool step(duration until);
  void run_for(duration span) {
    for (const duration end = now_ + span; step(end);) {
    }
  }

  /// Called after each step, until the run has failed.
  void after_each_step(std::function<void()> observer) { after_each_ = std::move(observer); }
  /// Returns the result of the check `name`.
  [[nodiscard]] bool evaluate(const std::string& name, const std::function<bool()>& holds);

  /// Keeps the first reason and its time. The world continues to run, because code that waits for
  /// an event in a loop of its own does not notice the failure.
  void fail(const std::string& reason, std::exception_ptr thrown = {});
  /// Called at the first failure.
  void when_failed(std::function<void()> reporter) { when_failed_ = std::move(reporter); }
  [[nodiscard]] bool has_failed() const noexcept { return !failure_.empty(); }
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }
  [[nodiscard]] duration failed_at() const noexcept { return failed_at_; }
  /// The exception that the caller must get unchanged, if there is one.
  [[nodiscard]] const std::exception_ptr& thrown() const noexcept { return thrown_; }

  /// A hash over everything that has happened, in order. Equal runs have equal hashes.
  [[nodiscard]] std::uint64_t trace() const noexcept { return trace_; }
  void trace(std::uint64_t word) noexcept { trace_ = (trace_ ^ word) * 0x100000001B3U; }
  [[nodiscard]] std::uint64_t steps() const noexcept { return steps_; }

 private:
  struct event {
    duration time;
    std::uint64_t number;  // the order of events at the same time
    process_number process;
    std::function<void()> then;

    [[nodiscard]] friend bool operator<(const event& left, const event& right) noexcept {
      return std::pair(right.time, right.number) < std::pair(left.time, left.number);
    }
  };
  struct place {
    process* runs = nullptr;
    duration next = {};   // its time in `turns_`, unless it is paused or removed
    duration ready = {};  // the end of its previous turn
    std::uint32_t slowness = 1;
    bool is_paused = false;
    std::deque<std::function<void()>> missed = {};
  };

  [[nodiscard]] place& at_(process_number process) { return places_[process - 1]; }
  void schedule(process_number process, duration time);
  void unschedule(process_number process);
  void run_event();
  void take_turn();

  testkit::seeded_random generator_;
  duration now_ = duration::seconds(1);
  std::vector<event> events_;  // a heap
  std::uint64_t last_number_ = 0;
  std::deque<place> places_;
  std::set<std::pair<duration, process_number>> turns_;
  std::uint64_t trace_ = 0xCBF29CE484222325U;
  std::uint64_t steps_ = 0;
  std::function<void()> after_each_;
  const std::string* looks_at_ = nullptr;  // the name of the check that runs now
  std::function<void()> when_failed_;
  std::string failure_;
  duration failed_at_ = {};
  std::exception_ptr thrown_;
};

}  // namespace casty::simulation
