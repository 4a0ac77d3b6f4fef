/// @file
/// An event-sourced actor that runs the functions of a test with its `command_context`.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/persistence.hpp"
#include "casty/testkit/reminders.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/faulty_journal.hpp"
#include "testkit/stored_records.hpp"

namespace alarm_clock {

namespace behaviors = casty::behaviors;
using texts = std::vector<std::string>;

// The state is the concatenation of these texts.
struct Rang {
  std::string text;
};

struct Alarm;
using context = casty::command_context<Alarm>;
using alarm_effect = casty::effect<Rang, Alarm>;

struct Ring {
  std::string text;
};
/// Its handler is a coroutine, which sleeps for a second first.
struct RingSlowly {
  std::string text;
};
/// The reply is the state before the command.
struct Run {
  std::function<alarm_effect(context&)> handler;
  casty::reply_to<std::string> reply_to;
};
struct Alarm : casty::protocol<Ring, RingSlowly, Run> {};

[[nodiscard]] inline alarm_effect rang(std::string text) {
  return behaviors::persisted(Rang{std::move(text)});
}

struct alarm_options {
  casty::snapshot_policy snapshots = {};
  std::uint32_t commands_per_write = 1;
  casty::directive on_failure = casty::directive::restart;
  casty::mailbox mailbox = {};
};

/// Must outlive the actor.
struct alarm_hooks {
  std::function<alarm_effect(context&, const std::string&)> on_ring =
      [](context& /*ctx*/, const std::string& text) { return rang(text); };
  texts recoveries;  // the state after each one
};

inline casty::behavior<Alarm> alarm_in(casty::journal journal, alarm_hooks& hooks,
                                       const alarm_options& options = {}) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "alarm",
      .journal = std::move(journal),
      .initial_state = std::string(),
      .on_event = casty::on_event<Rang>([](std::string state, const Rang& e) {
        if (e.text == "throw") {
          throw std::runtime_error("a bad event");
        }
        return std::move(state) + e.text;
      }),
      .on_command = casty::on_command<Alarm>(
          [&hooks](context& ctx, const Ring& m) { return hooks.on_ring(ctx, m.text); },
          [&hooks](context& ctx, const RingSlowly& m) -> casty::task<alarm_effect> {
            auto sleeping = ctx.sleep(casty::duration::seconds(1));
            co_await sleeping;
            co_return hooks.on_ring(ctx, m.text);
          },
          [](context& ctx, const std::string& state, const Run& m) {
            m.reply_to.tell(state);
            return m.handler(ctx);
          }),
      .snapshots = options.snapshots,
      .commands_per_write = options.commands_per_write,
      .after_recovery = [&hooks](casty::actor_context<Alarm>& /*ctx*/, const std::string& state) {
        hooks.recoveries.push_back(state);
      }});
}

/// Counts writes, and fails a write after it has stored the events.
struct alarm_journal : faulty_journal {
  using faulty_journal::faulty_journal;

  void persist(std::string_view entity, std::uint64_t previous,
               std::vector<casty::stored_value> events,
               casty::reply_to<casty::journal_status> done) override {
    ++writes;
    if (std::exchange(loses_reply, false)) {
      faulty_journal::persist(entity, previous, std::move(events), casty::ignored);
      done.tell({casty::errc::unavailable, "the reply is lost"});
    } else {
      faulty_journal::persist(entity, previous, std::move(events), std::move(done));
    }
  }

  int writes = 0;
  bool loses_reply = false;
};

struct running_alarm : alarm_hooks {
  explicit running_alarm(const alarm_options& chosen = {}) : options(chosen) {
    (void)system.event_stream().subscribe(
        [this](const casty::stored_message_failed& failed) { poison.push_back(failed); });
    system.run();
  }

  [[nodiscard]] casty::actor_ref<Alarm> spawn() {
    const auto decide = [this](const std::exception_ptr& /*failure*/) {
      ++failures;
      return options.on_failure;
    };
    return system.spawn(behaviors::supervise(alarm_in(journal, *this, options),
                                             casty::one_for_one_strategy{.decider = decide}),
                        {}, {.mailbox = options.mailbox});
  }
  void respawn(casty::duration downtime = {}) {
    system.stop(actor);
    system.advance(downtime);
    actor = spawn();
    system.run();
  }

  /// Sends a command, which has an event unless `text` is empty.
  casty::future<std::string> begin(std::function<void(context&)> action, std::string text = {}) {
    return system.ask<Run>(actor,
                           [action = std::move(action), text = std::move(text)](context& ctx) {
                             action(ctx);
                             return text.empty() ? alarm_effect(behaviors::same) : rang(text);
                           });
  }
  /// The same with a wait. Returns the error of the ask, if any.
  casty::errc run(std::function<void(context&)> action, std::string text = {}) {
    const auto reply = begin(std::move(action), std::move(text)).wait();
    system.run();
    return reply ? casty::errc{} : reply.error();
  }
  // The key is also the text.
  casty::errc once(const std::string& key, casty::duration delay) {
    return run([&](context& ctx) { ctx.reminders().once(key, Ring{key}, delay); });
  }
  casty::errc every(const std::string& key, casty::duration interval) {
    return run([&](context& ctx) { ctx.reminders().every(key, Ring{key}, interval); });
  }
  void jump(casty::duration span) { system.set_wall_time(system.wall_time() + span); }

  [[nodiscard]] std::string state_after(casty::duration span) {
    system.advance(span);
    return begin([](context& /*ctx*/) {}).get();
  }
  [[nodiscard]] texts keys() {
    texts found;
    for (const auto& each : casty::testkit::reminders_of(system, stored, "alarm")) {
      found.push_back(each.key);
    }
    return found;
  }
  [[nodiscard]] casty::event_page events() {
    return casty::testkit::detail::journal_reply<casty::event_page>(
        system, [this](auto done) { stored->load("alarm", 0, 1000, std::move(done)); });
  }
  [[nodiscard]] bool has_logged(std::string_view part) const {
    return log.find(part) != std::string::npos;
  }

  alarm_options options;
  int failures = 0;
  std::string log;
  std::vector<casty::stored_message_failed> poison;
  casty::journal stored = casty::in_memory_journal();
  std::shared_ptr<alarm_journal> journal = std::make_shared<alarm_journal>(stored);
  casty::testkit::test_system system{
      1, {.log = casty::log_level::warning, .log_to = [this](const casty::log_line& line) {
            log += line.text;
          }}};
  casty::actor_ref<Alarm> actor = spawn();
};

}  // namespace alarm_clock
