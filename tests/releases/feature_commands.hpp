/// @file
/// The commands of mixed_node.cpp for reminders, the outbox, erasure, projections, sources, topics,
/// lifetimes and job queues, on members and on clients.
/// Stored data contains these names and types, so they never change.
#pragma once

#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include "bank.hpp"
#include "casty/cluster.hpp"
#include "casty/ddata.hpp"
#include "casty/persistence.hpp"
#include "casty/sharding/projection.hpp"
#include "casty/sources.hpp"

namespace bank {

struct Note {
  std::string text;
};
/// Stores its verb as a note, except for `read`. See `plan` for the other verbs.
struct Plan {
  std::string verb;
  std::string text;
  casty::reply_to<std::string> reply_to;
};
/// A reminder. It delivers a note to the planner "log".
struct Relay {
  std::string text;
};
struct OpenNotes {
  casty::reply_to<casty::source<std::string>> reply_to;
};
/// `Deposited` comes from a topic, and `Deposit` goes to an event-sourced child.
struct Planner : casty::protocol<Plan, Relay, Note, OpenNotes, Deposited, Deposit> {};

using PriceChanged = casty::key_changed<std::string, Deposited>;
struct Listener : casty::protocol<Deposited, PriceChanged> {};

inline constexpr casty::entity_type<Planner> planners("planners");

/// With `past`, the clock of mixed_node is so far behind. Later processes then find all times of
/// `some_days` over, and those of `century` running.
inline constexpr casty::duration clock_lag = casty::duration::seconds(3650 * 86'400LL);
inline constexpr casty::duration some_days = casty::duration::seconds(1000 * 86'400LL);
inline constexpr casty::duration century = casty::duration::seconds(36'500 * 86'400LL);

inline void plan(casty::command_context<Planner>& ctx, const Plan& m) {
  if (m.verb == "now") {
    ctx.reminders().once(m.text, Relay{m.text}, casty::duration::milliseconds(1));
  } else if (m.verb == "once" || m.verb == "distant") {
    ctx.reminders().once(m.text, Relay{m.text}, m.verb == "once" ? some_days : century);
  } else if (m.verb == "every") {
    ctx.reminders().every(m.text, Relay{m.text}, some_days);
  } else if (m.verb == "cancel") {
    ctx.reminders().cancel(m.text);
  } else if (m.verb == "send") {
    ctx.outbox().tell(planners["log"], Note{m.text});
  } else if (m.verb == "erase") {
    ctx.erase();
  }
}

/// @param is_past  Deliveries of notes that begin with "late" fail, and so stay open.
inline casty::behavior<Planner> planner(const std::string& id, const casty::journal& journal,
                                        bool is_past) {
  namespace behaviors = casty::behaviors;
  using context = casty::command_context<Planner>;
  const auto on_plan = [](context& ctx, const std::string& notes,
                          const Plan& m) -> casty::effect<Note> {
    if (m.verb == "read" || m.verb == "is_set") {
      m.reply_to.tell(m.verb == "read" ? notes : ctx.reminders().is_set(m.text) ? "yes" : "no");
      return behaviors::same;
    }
    plan(ctx, m);
    m.reply_to.tell(std::string("done"));
    return behaviors::persisted(Note{m.verb});
  };
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "planners/" + id,
      .journal = journal,
      .initial_state = std::string("begin"),
      .on_event = casty::on_event<Note>(
          [](const std::string& notes, const Note& e) { return notes + ' ' + e.text; }),
      .on_command = casty::on_command<Planner>(
          on_plan,
          [](context& ctx, const Relay& m) {
            ctx.outbox().tell(planners["log"], Note{m.text});
            return behaviors::same;
          },
          [is_past](const Note& m) {
            if (is_past && m.text.starts_with("late")) {
              throw std::runtime_error("this note must wait");
            }
            return behaviors::persisted(m);
          },
          [](context& ctx, const std::string& notes, const OpenNotes& m) {
            auto sink = casty::open_sink<std::string>(ctx.system());
            (void)sink.write(notes);
            sink.close();
            m.reply_to.tell(sink.source());
            return behaviors::same;
          },
          [](const Deposited& m) { return behaviors::persisted(Note{m.note}); },
          [id, journal](context& ctx, const Deposit& m) {
            const auto child = ctx.spawn(account("planners/" + id + "#child", journal));
            child.tell(Deposit{m.cents, m.note, m.reply_to});
            child.tell(Close{casty::ignored});
            return behaviors::same;
          }),
      .snapshots = {.events = 3}});
}

/// Returns when the entity's mailbox has the note. Release 0.7 can only tell an entity.
inline casty::errc send_note(const auto& entity, const std::string& text) {
  if constexpr (requires { entity.template send<Note>(text); }) {
    const auto sent = std::make_shared<std::promise<casty::errc>>();
    entity.template send<Note>(text).then([sent](casty::errc code) { sent->set_value(code); });
    return sent->get_future().get();
  } else {
    entity.tell(Note{text});
    return {};
  }
}

class feature_commands {
 public:
  feature_commands(casty::actor_system& system, casty::sharded_ref<Planner> entities,
                   const casty::distributed_data& data)
      : system_(system),
        entities_(std::move(entities)),
        data_(data),
        prices_(data.map<std::string, Deposited>("prices", {.timeout = timeout})),
        jobs_(data.queue<std::string>("jobs", {.timeout = timeout, .attempts_max = 2})) {}

  /// Only for a member.
  void project() {
    entities_.project("notes", [seen = projected_](std::uint32_t /*part*/) {
      const auto add = [seen](const casty::event_position& place, const Note& e) {
        const std::lock_guard lock(seen->mutex);
        seen->text += place.entity == "planners/log" ? e.text + ' ' : "";
      };
      // The results end with the process, so `on_reset` has no work. An import requires it.
      using events = casty::protocol<Note, casty::entity_erased>;
      const auto keep = [](const casty::event_position& /*place*/, casty::entity_erased /*e*/) {};
      return casty::shard_projection{.on_event = casty::on_positioned_event<events>(add, keep),
                                     .on_reset = [] {}};
    });
  }

  /// Each command is the name of a function below, or else the verb of a `Plan`.
  std::string run(const std::string& command, const std::string& id, const std::string& text) {
    return command == "plant"       ? plant()
           : command == "harvest"   ? harvest()
           : command == "use"       ? use(id)
           : command == "child"     ? child(id)
           : command == "ids"       ? ids()
           : command == "projected" ? projected()
                                    : ask(id, command, text);
  }

 private:
  static constexpr casty::duration timeout = casty::duration::seconds(100);

  struct projected_notes {
    std::mutex mutex;
    std::string text;
  };

  std::string ask(const std::string& id, const std::string& verb, const std::string& text = {}) {
    return system_.ask<Plan>(entities_[id].exactly_once(timeout), verb, text).get();
  }

  [[nodiscard]] casty::distributed_topic<Deposited> topic(const std::string& name) const {
    return data_.topic<Deposited>(name, {.timeout = timeout});
  }

  /// Stores lifetimes, jobs and a subscription.
  std::string plant() {
    prices_.put("expiring", {1, ""}, some_days).get();
    prices_.put("lasting", {2, ""}, century).get();
    prices_.put("renewed", {3, ""}, some_days).get();
    prices_.expire("renewed", century).get();
    data_.counter("expiring", {.timeout = timeout}).increment(4, some_days).get();
    data_.counter("lasting", {.timeout = timeout}).increment(5, century).get();
    jobs_.enqueue("failed").get();
    jobs_.enqueue("attempted").get();
    for (int attempt = 0; attempt < 3; ++attempt) {
      jobs_.reserve().get().value().nack().get();
    }
    jobs_.enqueue("due", {.delay = some_days}).get();
    jobs_.enqueue("distant", {.delay = century}).get();
    topic("news").subscribe(entities_["listener"]).get();
    topic("news").publish({0, "old"}).get();
    return "done";
  }

  /// Prints what is left of `plant`, takes the jobs, and publishes to the subscriber.
  std::string harvest() {
    std::string line;
    const auto add = [&](const std::string& name, auto number) {
      line += name + '=' + std::to_string(number) + ' ';
    };
    for (const std::string key : {"expiring", "lasting", "renewed"}) {
      add("price/" + key, prices_.get(key).get().value_or(Deposited{}).cents);
    }
    for (const std::string name : {"expiring", "lasting"}) {
      add("counter/" + name, data_.counter(name, {.timeout = timeout}).get().get());
    }
    while (const auto job = jobs_.reserve().get()) {
      add("attempt/" + job->value(), job->attempt());
      job->ack().get();
    }
    for (casty::data_page<casty::structure_info> page; !page.next.is_at_end();) {
      page = data_.structures(page.next).get();
      for (const casty::structure_info& each : page.entries) {
        if (each.name == "jobs") {
          add("delayed", each.delayed);
        }
      }
    }
    line += "failed=" + jobs_.failed().peek().get().value_or("") + ' ';
    add("subscribers", topic("news").publish({0, "new"}).get());
    return line;
  }

  /// Sends to enough entities for each node to own one, and erases them.
  bool sends_arrive(const std::string& note) {
    for (int number = 0; number < 6; ++number) {
      const std::string id = note + "-sent-" + std::to_string(number);
      if (send_note(entities_[id], note) != casty::errc{} || ask(id, "read") != "begin " + note ||
          !entities_[id].erase().get()) {
        return false;
      }
    }
    return true;
  }

  /// Uses a reminder, the outbox, a send, an erasure, a source, a topic, a watch, a lifetime and a
  /// delay. The note arrives at the planner "log".
  std::string use(const std::string& note) {
    ask("reminded", "now", note);
    if (!sends_arrive(note)) {
      return "not_sent";
    }
    ask(note, "write");
    const auto source = system_.ask<OpenNotes>(entities_[note]).within(timeout).get();
    auto reader = casty::read(system_, source);
    if (reader.next().get() != "begin write" || reader.next().get()) {
      return "wrong_source";
    }
    if (!entities_[note].erase().get() || ask(note, "read") != "begin") {
      return "not_erased";
    }
    const auto queue = data_.queue<std::string>(note, {.timeout = timeout, .capacity = 1});
    queue.enqueue(note, {.delay = casty::duration::milliseconds(1)}).get();
    return queue.dequeue(timeout).get() == note ? listen(note) : "wrong_job";
  }

  std::string listen(const std::string& note) {
    const auto published = std::make_shared<std::promise<std::string>>();
    const auto changed = std::make_shared<std::promise<std::string>>();
    const auto listener = system_.spawn(casty::behaviors::receive<Listener>(
        [published](const Deposited& m) {
          published->set_value(m.note);
          return casty::behaviors::same;
        },
        [changed](const PriceChanged& m) {
          if (m.value && !m.follows_gap) {
            changed->set_value(m.value->note);
          }
          return casty::behaviors::same;
        }));
    topic(note).subscribe(listener).get();
    prices_.watch(note, listener).get();
    topic(note).publish({0, note}).get();
    prices_.put(note, {0, note}, century).get();
    const auto has_note = [&](std::future<std::string> arrival) {
      const auto status = arrival.wait_for(std::chrono::nanoseconds(timeout.count()));
      return status == std::future_status::ready && arrival.get() == note;
    };
    const bool has_both = has_note(published->get_future()) && has_note(changed->get_future());
    system_.stop(listener);
    return has_both ? "done" : "not_received";
  }

  /// Deposits 1 cent in the child of a planner, and prints its balance.
  std::string child(const std::string& id) {
    return std::to_string(system_.ask<Deposit>(entities_[id], 1, "").within(timeout).get());
  }

  std::string ids() {
    std::string line;
    for (casty::id_page page; !page.next.is_at_end();) {
      page = entities_.ids(page.next).get();
      for (const std::string& each : page.entries) {
        line += each + ' ';
      }
    }
    return line;
  }

  /// The notes of the planner "log" that this process has projected.
  std::string projected() {
    const std::lock_guard lock(projected_->mutex);
    return projected_->text;
  }

  casty::actor_system& system_;
  casty::sharded_ref<Planner> entities_;
  casty::distributed_data data_;
  casty::distributed_map<std::string, Deposited> prices_;
  casty::distributed_queue<std::string> jobs_;
  std::shared_ptr<projected_notes> projected_ = std::make_shared<projected_notes>();
};

}  // namespace bank
