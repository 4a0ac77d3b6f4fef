/// @file
/// Keyed timers of actors and of the system.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "casty/runtime/timers.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

// A timer that sends a message. `actor` is its owner, or null for a timer of the system.
struct keyed_timer : worker_timer {
  keyed_timer(const timer_plan& plan, std::int64_t now);
  keyed_timer(const keyed_timer&) = delete;
  keyed_timer& operator=(const keyed_timer&) = delete;
  ~keyed_timer();

  // Returns the message to send: a copy, or the message itself if the timer does not repeat.
  [[nodiscard]] envelope* take_message();
  // Adds the interval to `due` until the result is in the future.
  void set_next_due(std::int64_t now) noexcept;

  std::string key;
  std::uint64_t serial = 0;  // stands for the timer in a mailbox
  bool in_mailbox = false;   // the mailbox contains the serial now
  work_stamp stamp : 56 = 0;
  actor_handle to;
  envelope* message;
  envelope* (*copy)(const envelope* original);
  std::int64_t interval;
  // For `own_timer_key`.
  std::int64_t deadline = 0;
  duration wall_offset;  // from the monotonic clock
};

struct pipe_keys;

// Threads: the worker of the actor.
struct timers_of_actor {
  // For a timer in `by_key`.
  void set_stamp(keyed_timer& timer, work_stamp stamp);

  std::map<std::string, std::unique_ptr<keyed_timer>, std::less<>> by_key;
  std::unordered_map<std::uint64_t, keyed_timer*> by_serial;
  // The stamps and serials of the timers whose stamp is not 0, so that the end of a state visits
  // only its own timers.
  std::set<std::pair<work_stamp, std::uint64_t>> by_stamp;
  std::unique_ptr<keyed_timer> idle;  // the receive timeout
  std::int64_t last_message = 0;
  std::shared_ptr<pipe_keys> pipes;  // see keyed_pipes.cpp
};

struct timers_of_system {
  std::map<std::string, std::unique_ptr<keyed_timer>, std::less<>> by_key;
};

// The payload of the envelope that an expired timer puts into the mailbox.
struct expired_timer {
  explicit expired_timer(std::uint64_t number) noexcept : serial(number) {}
  std::uint64_t serial;
};

// Starts a timer of the system. Sent to the worker that keeps these timers.
struct system_timer_start {
  explicit system_timer_start(std::unique_ptr<keyed_timer> started) : timer(std::move(started)) {}
  std::unique_ptr<keyed_timer> timer;
};
struct system_timer_cancel {
  explicit system_timer_cancel(std::string_view name) : key(name) {}
  std::string key;
};

void change_system_timer(worker& worker, system_timer_start& order);
void change_system_timer(worker& worker, const system_timer_cancel& order) noexcept;
// Returns the message of an expired timer, in the turn of its actor. Null if the timer was
// cancelled.
[[nodiscard]] envelope* unwrap_timer(cell* actor, const expired_timer& end);
// Cancels the timers that are a part of `ending`. Returns true if there was one.
bool cancel_timers(cell* owner, const ending_work& ending) noexcept;
// Called when an actor leaves its worker, and when it arrives at another one.
void detach_timers(cell* actor) noexcept;
void attach_timers(worker& worker, cell* actor) noexcept;
// Called after a turn of an actor that has a receive timeout.
void note_activity(cell* actor) noexcept;

}  // namespace casty::detail
