/// @file
/// `test_system`: a deterministic actor system for tests, with one thread, virtual time, and an
/// order of turns that depends on a seed.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "casty/runtime/system.hpp"

namespace casty::testkit {

/// Virtual time. It moves when the test requests it, or when all actors wait for a timer.
class manual_clock final : public clock {
 public:
  [[nodiscard]] duration now() const noexcept override { return now_; }
  /// Sets the time to `to`, but never moves it back.
  void set(duration to) noexcept { now_ = to > now_ ? to : now_; }
  /// Begins with the year 2026, in UTC, and advances with `now`.
  [[nodiscard]] duration wall_time() const noexcept override { return now_ + wall_offset_; }
  void set_wall_time(duration since_1970) noexcept { wall_offset_ = since_1970 - now_; }

 private:
  duration now_ = duration::seconds(1);
  duration wall_offset_ = duration::seconds(1'767'225'600) - now_;
};

/// A random number generator with the same results on every platform.
/// @source  Steele, Lea & Flood 2014, "Fast splittable pseudorandom number generators".
class seeded_random final : public random {
 public:
  explicit seeded_random(std::uint64_t seed) noexcept : state_(seed) {}
  [[nodiscard]] std::uint64_t next() noexcept override;

 private:
  std::uint64_t state_;
};

/// A scheduler that has workers, but no threads. The caller runs one turn at a time. For each turn,
/// the seed selects a worker, one of its runnable actors, and the number of messages. Derived
/// classes implement waiting and the passage of time.
class stepped_scheduler : public scheduler {
 public:
  stepped_scheduler(seeded_random& generator, unsigned workers) noexcept
      : generator_(generator), workers_(workers) {}

  [[nodiscard]] unsigned workers() const noexcept override { return workers_; }
  void start(worker_loop& loops) override { loops_ = &loops; }
  void wake(unsigned) noexcept override {}
  void park(unsigned, duration) noexcept override {}
  void notify(const std::uint32_t&) noexcept override {}
  [[nodiscard]] bool chooses() const noexcept override { return true; }
  [[nodiscard]] turn choose(unsigned runnable) noexcept override;

  /// Runs one turn. Returns false if there is nothing to do at the current time.
  bool step() noexcept;
  /// The time at which the next timer expires; `duration::max()` if there is none.
  [[nodiscard]] duration next_due() const noexcept;
  [[nodiscard]] bool all_ended() const noexcept;
  /// True if no worker has anything to do until a timer expires.
  [[nodiscard]] bool all_idle() const noexcept;

 private:
  seeded_random& generator_;
  unsigned workers_;
  worker_loop* loops_ = nullptr;
};

/// Runs the workers on the waiting thread, and advances the time when they have nothing to do.
///
/// Turns take no time, so an actor that is never idle would stop the time. Therefore the time
/// advances after `turns_max` turns, and from then on in small steps until all actors are idle:
/// after each 100 turns by a 20th of the time to the next timer, but by at least 1 ms. The steps
/// are small so that asks with a prompt reply do not time out.
class seeded_scheduler final : public stepped_scheduler {
 public:
  /// After this number of turns without an advance of the time, an actor is considered never idle.
  static constexpr unsigned turns_max = 1'000'000;

  seeded_scheduler(manual_clock& time, seeded_random& generator, unsigned workers = 1) noexcept
      : stepped_scheduler(generator, workers), time_(time) {}

  bool stop(duration until) noexcept override;
  bool wait(const std::uint32_t& word, std::uint32_t value, duration until) noexcept override;

  /// Runs until nothing is left to do at the current time. Returns false after `turns_max` turns.
  [[nodiscard]] bool is_at_rest() noexcept;
  /// Runs while `should_continue(argument)` returns true. Advances the time when nothing else can
  /// run. Returns false if the time `until` was reached.
  bool run_while(bool (*should_continue)(void*), void* argument, duration until);

 private:
  void step_time(duration until) noexcept;

  manual_clock& time_;
  unsigned turns_ = 0;                  // since the time has advanced, or all actors were idle
  unsigned turns_allowed_ = turns_max;  // limit; lower while an actor is never idle
};

namespace detail {

// A test system is no node, so its named actors need no code that serializes their messages.
template <class Protocol>
[[nodiscard]] actor_ref<Protocol> spawn_local(actor_system& system, behavior<Protocol> first,
                                              std::string_view name) {
  return casty::detail::ref_access::make<Protocol>(
      casty::detail::spawn_top(casty::detail::services_of(system), std::move(first), name, {}));
}

class effect_recorder;

// Describes the difference if the counts do not add up; empty if they do.
[[nodiscard]] std::string imbalance_of(const actor_system::message_counts& counts);

// Created before the system, and destroyed after it.
struct seeded_platform {
  seeded_platform(std::uint64_t seed, unsigned workers) noexcept
      : random(seed), order(time, random, workers) {}

  manual_clock time;
  seeded_random random;
  seeded_scheduler order;
};

}  // namespace detail

/// An `actor_system` that behaves identically for the same seed.
///
/// Actors run only while the test waits: in `get`, `wait`, `drain`, `run`, `advance` or the
/// destructor. If nothing can run during a wait, the time jumps to the next timer. An actor that is
/// never idle does not prevent this: see `seeded_scheduler`. By default only warnings and errors
/// are logged.
///
/// With `.workers` in the options, there are several simulated workers. Actors are then distributed
/// over them and migrate between them, like in a normal system, but at times that the seed
/// determines.
///
/// @thread  One.
class test_system : private detail::seeded_platform, public actor_system {
 public:
  explicit test_system(std::uint64_t seed = 1, const system_options& options = quiet());

  [[nodiscard]] std::uint64_t seed() const noexcept { return seed_; }
  [[nodiscard]] duration now() const noexcept { return time.now(); }
  /// The time of reminders, since 1970.
  [[nodiscard]] duration wall_time() const noexcept { return time.wall_time(); }
  /// Lets the wall clock jump, in either direction. Timers do not notice that.
  void set_wall_time(duration since_1970) noexcept { time.set_wall_time(since_1970); }

  /// Runs until nothing is left to do at the current time.
  ///
  /// @throws  `unexpected` after a million turns. The text lists the actors that still have
  ///          something to do, with their next messages.
  void run();
  /// Lets `span` pass, timer by timer, and runs the actors that each timer activates.
  void advance(duration span);

  /// Runs until `done()` returns true, and advances the time when nothing else can run. Returns
  /// false if `done()` is still false after `timeout` of virtual time.
  ///
  /// @throws  `casty::error` with would_block if called within an actor.
  template <class Predicate>
  bool run_until(Predicate done, duration timeout) {
    return run_while([](void* argument) -> bool { return !(*static_cast<Predicate*>(argument))(); },
                     &done, timeout);
  }

  /// A hash of the sequence of handled messages and their actors since the start. Equal runs have
  /// equal hashes, in every build.
  [[nodiscard]] std::uint64_t trace_hash() const noexcept;

  /// True if every sent message was handled, became a dead letter, or is waiting.
  [[nodiscard]] bool balanced() const noexcept;
  /// @throws  `unexpected`, with the counts, if `balanced()` is false.
  void expect_balanced() const;

  /// The paths of all running actors, parents before children, without probes.
  [[nodiscard]] std::vector<std::string> living_actors() const;
  /// Runs until nothing is left to do at the current time. Then fails if an actor is still running,
  /// except probes.
  ///
  /// @throws  `unexpected`, with the paths of these actors; also like `run`.
  void expect_no_actors();

  /// Throws `unexpected` with this text, the seed and the time.
  [[noreturn]] void fail(std::string_view text) const;

  [[nodiscard]] static system_options quiet() noexcept {
    return {.name = "test", .log = log_level::warning};
  }

  // For the test kit. Marks an actor as part of the test, instead of the system under test.
  void set_aside(const any_ref& actor) { aside_.push_back(actor); }

 private:
  friend class detail::effect_recorder;

  // The actors that can run now, with their next messages.
  [[nodiscard]] std::string busy_actors() const;
  bool run_while(bool (*should_continue)(void*), void* argument, duration timeout);

  std::uint64_t seed_;
  duration start_;
  std::vector<any_ref> aside_;
};

}  // namespace casty::testkit
