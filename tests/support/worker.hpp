/// @file
/// An actor for tests of failures. It records what happens to it, and counts its notes.
#pragma once

#include <exception>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"

namespace support {

using Log = std::vector<std::string>;

struct Note {
  std::string text;
};
struct Fail {
  std::string text = "failed";
};
struct Again {};
struct Quit {};
struct Count {
  casty::reply_to<int> reply_to;
};
struct Worker : casty::protocol<Note, Fail, Again, Quit, Count> {};

inline casty::behavior<Worker> worker(Log& log, int count = 0) {
  namespace behaviors = casty::behaviors;
  return behaviors::receive<Worker>(
      [=, &log](const Note& m) {
        log.push_back(m.text);
        return worker(log, count + 1);
      },
      [](const Fail& m) -> casty::outcome { throw std::runtime_error(m.text); },
      [](Again) { return behaviors::restart; }, [](Quit) { return behaviors::stopped; },
      [=](const Count& m) {
        m.reply_to.tell(count);
        return behaviors::same;
      });
}

/// Joins the lines of a log, so that doctest can print it.
inline std::string told(const Log& log) {
  std::string text;
  for (const std::string& each : log) {
    text += text.empty() ? each : "; " + each;
  }
  return text;
}

inline std::string text_of(const std::exception_ptr& failure) {
  if (failure == nullptr) {
    return "nothing";
  }
  try {
    std::rethrow_exception(failure);
  } catch (const std::exception& exception) {
    return exception.what();
  } catch (...) {
    return "something";
  }
}

/// Hooks that record when they run.
inline casty::lifecycle_hooks<Worker> noting(Log& log, const std::string& name) {
  return {.pre_start = [=, &log] { log.push_back(name + " pre_start"); },
          .post_stop = [=, &log] { log.push_back(name + " post_stop"); },
          .pre_restart =
              [=, &log](auto&, const std::exception_ptr& failure) {
                log.push_back(name + " pre_restart: " + text_of(failure));
              },
          .post_restart = [=, &log] { log.push_back(name + " post_restart"); }};
}

/// The number of lifecycle events.
struct Lives {
  int started = 0;
  int restarted = 0;
  int stopped = 0;

  friend bool operator==(const Lives&, const Lives&) = default;
};

/// Counts the lifecycle events of a system. Either may end first.
class life_counter {
 public:
  void listen(casty::actor_system& system) {
    system.event_stream().subscribe(
        [lives = lives_](const casty::actor_started&) { ++lives->started; });
    system.event_stream().subscribe(
        [lives = lives_](const casty::actor_restarted&) { ++lives->restarted; });
    system.event_stream().subscribe(
        [lives = lives_](const casty::actor_stopped&) { ++lives->stopped; });
  }
  [[nodiscard]] const Lives& operator*() const noexcept { return *lives_; }
  [[nodiscard]] const Lives* operator->() const noexcept { return lives_.get(); }

 private:
  std::shared_ptr<Lives> lives_ = std::make_shared<Lives>();
};

/// The current count of an actor; -1 if it has stopped.
template <class Protocol>
int count_of(casty::actor_system& system, const casty::actor_ref<Protocol>& actor) {
  const auto answer = system.ask<Count>(actor).wait();
  return answer.has_value() ? *answer : -1;
}

inline std::uint64_t dead(casty::actor_system& system, casty::dead_letter_reason reason) {
  return system.counts().dead_of(reason);
}

}  // namespace support
