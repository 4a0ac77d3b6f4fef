// The promises that a run of the workload must keep.
#include <algorithm>

#include "casty/runtime/metrics.hpp"
#include "support/workload_model.hpp"

namespace support::workload {

namespace {

using entity_events = std::map<std::string, facts>;
using fact_counts = std::map<std::pair<kind, std::int64_t>, int>;

bool is_any_above_zero(simulation::cluster& c, std::initializer_list<const char*> names) {
  for (unsigned each = 0; each < members; ++each) {
    const auto metrics = casty::metrics_of(c[each].system());
    for (const char* const name : names) {
      const auto* const found = metrics.find(name);
      if (found != nullptr &&
          std::ranges::any_of(found->series, [](const auto& row) { return row.value != 0; })) {
        return true;
      }
    }
  }
  return false;
}

// It sends no message, because that would wake an entity. A message during which three processes
// have ended is held for an hour.
void await_stored_work(world& run, simulation::cluster& c) {
  const duration began = c.now();
  bool has_held = false;
  int quiet_rounds = 0;
  while (quiet_rounds < 3 && c.now() < began + duration::seconds(has_held ? 3600 + 860 : 860)) {
    has_held =
        has_held || is_any_above_zero(c, {"casty_messages_held_total", "casty_poison_messages"});
    c.run_for(duration::seconds(5));
    const bool has_work =
        is_any_above_zero(c, {"casty_entities_scheduled", "casty_wake_lists_failing"});
    quiet_rounds = has_work ? 0 : quiet_rounds + 1;
  }
  run.expect(quiet_rounds == 3, "all stored work ends");
  run.expect(run.open_calls == 0, "each call ends");
}

// Behind a gap, the rows are the last events.
void check_projection(world& run, const std::string& id, const facts& events) {
  projected_type& table = run.table[id[0]];
  facts rows;
  for (const projected_row& each : table.rows[id]) {
    rows.push_back(each.fact);
  }
  const bool has_gap = table.gaps.contains(id);
  const auto first = events.end() - std::min(std::ssize(rows), std::ssize(events));
  run.expect(rows == (has_gap ? facts(first, events.end()) : events),
             "a projection has all events once", id);
  run.expect(!has_gap || run.may_lack_events, "a projection has no gap that casty can avoid", id);
  run.result.counts["gaps of projections"] += has_gap ? 1 : 0;
}

entity_events read_entities(world& run, simulation::cluster& c) {
  const auto read = [&c](const auto& entity) {
    return c[0].system().ask<Get>(entity).within(duration::seconds(60)).get();
  };
  const fact_counts committed = run.committed;
  entity_events entities{{"bank", read(run.nodes[0].bank.value())}};
  for (const auto& [letter, type] : run.nodes[0].types) {
    const std::vector<std::string> ids = type.ids().get().entries;
    for (int number = 0; number < ids_of_a_type; ++number) {
      const std::string id = letter + std::to_string(number);
      const facts& events = entities[id] = read(type[id]);
      run.expect(std::ranges::count(ids, id) == (events.empty() ? 0 : 1),
                 "the list of ids has the entities with events", id);
      run.expect(letter != 'o' || events.empty(), "an order without money is erased", id);
      check_projection(run, id, events);
    }
  }
  c.run_for(duration::seconds(3));
  run.expect(committed == run.committed, "stored work needs no message to wake its entity");
  return entities;
}

void check_reminders(world& run, const std::string& id, const facts& events) {
  struct armed {
    Fact set;
    std::int64_t fired = 0;
  };
  std::map<std::string, armed> open;
  for (const Fact& each : events) {
    if (each.does == kind::arm) {
      open[each.key] = {each};
    } else if (each.does == kind::cancel) {
      open.erase(each.key);
    } else if (each.does == kind::fire) {
      ++run.result.counts["reminders"];
      armed& known = open[each.key];
      const std::int64_t due =
          known.set.time_ms +
          (each.interval_ms == 0 ? each.delay_ms : ++known.fired * each.interval_ms);
      run.expect(known.set.id == each.id, "only a reminder that is set fires", id);
      run.expect(each.time_ms >= due || (run.moves_clocks && each.interval_ms != 0),
                 "no reminder is early", id);
      if (each.interval_ms == 0 || known.fired == 3) {
        open.erase(each.key);
      }
    }
  }
  run.expect(open.empty(), "each reminder fires", id);
}

void check_deliveries(world& run, const entity_events& entities) {
  std::map<std::string, std::vector<std::int64_t>> sent;
  std::map<std::string, std::vector<std::int64_t>> received;
  for (const auto& [id, events] : entities) {
    for (const Fact& each : events) {
      if (each.does == kind::send && each.via.empty()) {
        sent[id + each.to].push_back(each.id);
      } else if (each.does == kind::got && each.via.empty()) {
        received[each.from + id].push_back(each.id);
        ++run.result.counts["deliveries"];
      }
    }
  }
  run.expect(sent == received, "the deliveries of a pair arrive once, and in their order");
  std::int64_t cents = 0;
  for (const std::string& id : holders) {
    cents += balance_of(entities.at(id));
  }
  run.expect(cents == first_balance * std::ssize(holders), "the money is conserved");
}

void check_command(world& run, const call& command, fact_counts& applied) {
  const Fact& fact = command.fact;
  bool may_be_erased = false;
  bool is_erased = false;
  for (const auto& [id, erasure] : run.erasures) {
    if (erasure.fact.from == fact.from) {
      may_be_erased = may_be_erased || erasure.ended > command.began;
      is_erased = is_erased || (erasure.has_ended() && erasure.began > command.ended);
    }
  }
  const int times = applied[{fact.does, fact.id}];
  const std::string example = std::to_string(fact.id) + " to " + fact.from;
  run.expect(times <= 1, "no command is applied twice", example);
  run.expect(!is_erased || times == 0, "erased data stays away", example);
  if (command.has_ended()) {
    run.expect(!command.is_accepted || times != 0 || may_be_erased,
               "an acknowledged command is stored", example);
    run.expect(command.is_accepted || times == 0, "a refused command stores nothing", example);
  }
  run.expect(fact.does != kind::send || applied[{kind::got, fact.id}] == times,
             "a transfer arrives once", example);
  run.expect(fact.does != kind::shut || applied[{kind::open, fact.id}] == times,
             "each reminder fires", example);
  run.result.counts["erased commands"] += is_erased ? 1 : 0;
}

// A topic or a watch, for the check of one subscriber. Calls that have failed are ignored.
struct feed {
  std::string name;
  const calls& sent;
  std::int64_t since = 0;
  bool is_alive = true;
  bool repeats_after_gap = false;  // a watch then sends the present value

  [[nodiscard]] bool has_call_between(std::int64_t earlier, std::int64_t later) const {
    return std::any_of(
        sent.upper_bound(std::max(earlier, since)), sent.end(),
        [&](const auto& each) { return each.first < later && each.second.has_ended(); });
  }
};

void check_feed(world& run, const feed& source, const std::vector<std::int64_t>& seen) {
  const std::string promise = source.name + " gets each message, or a report of the gap before it";
  std::int64_t last = 0;
  bool has_gap = false;
  for (const std::int64_t number : seen) {
    if (number == listener::gap) {
      has_gap = true;
      ++run.result.counts["gaps"];
    } else if (source.sent.at(number).has_ended()) {
      run.expect(number > last || (number == last && has_gap && source.repeats_after_gap),
                 source.name + " gets the messages in order", std::to_string(number));
      run.expect(has_gap || !source.has_call_between(last, number), promise,
                 std::to_string(number));
      last = number;
      has_gap = false;
    }
  }
  run.expect(!source.is_alive || has_gap || !source.has_call_between(last, never), promise);
}

void check_feeds(world& run, simulation::cluster& c, const entity_events& entities) {
  for (const std::string& id : subscribers) {
    std::vector<std::int64_t> seen;
    for (const Fact& each : entities.at(id)) {
      if (each.does == kind::heard || each.does == kind::gap) {
        seen.push_back(each.does == kind::gap ? listener::gap : each.id);
      }
    }
    check_feed(run, {"a subscribed entity", run.publications}, seen);
  }
  const auto check_all = [&](const std::deque<listener>& listeners, feed source) {
    for (const listener& each : listeners) {
      if (each.since) {
        source.since = *each.since;
        source.is_alive = each.cluster == run.cluster && c[each.node].starts() == each.start;
        check_feed(run, source, each.seen);
      }
    }
  };
  check_all(run.listeners, {"a subscribed actor", run.publications});
  check_all(run.watchers, {.name = "a watcher", .sent = run.puts, .repeats_after_gap = true});
}

void check_data(world& run) {
  const node_refs& own = run.nodes[0];
  for (const auto& queue : {own.jobs(), own.jobs().failed()}) {
    while (const std::optional<std::int64_t> job = queue.dequeue().get()) {
      run.worked_jobs.insert(*job);
      const auto ack = run.acks.find(*job);
      run.expect(ack == run.acks.end() || !ack->second.is_accepted || !ack->second.has_ended(),
                 "a job does not return after its ack", std::to_string(*job));
    }
  }
  for (const auto& [id, job] : run.jobs) {
    run.expect(!job.has_ended() || run.worked_jobs.contains(id), "no job is lost");
  }
  const auto expiring = own.data.value().map<std::int64_t, std::int64_t>("expiring");
  for (const auto& [id, entry] : run.entries) {
    const bool expires = id % 2 == 1;
    if (entry.has_ended() && !(expires && run.moves_clocks)) {
      run.expect(expiring.contains(id).get() != expires, "an entry lives as long as its lifetime",
                 std::to_string(id));
    }
  }
}

}  // namespace

void check_cluster(world& run, simulation::cluster& c) {
  await_stored_work(run, c);
  const entity_events entities = read_entities(run, c);
  fact_counts applied;
  for (const auto& [id, events] : entities) {
    check_reminders(run, id, events);
    for (const Fact& each : events) {
      ++applied[{each.does, each.id}];
    }
  }
  for (const auto& [id, command] : run.commands) {
    check_command(run, command, applied);
  }
  check_deliveries(run, entities);
  check_feeds(run, c, entities);
  check_data(run);
  run.hosted.check(c);
  run.result.violations.merge(run.hosted.violations);
  run.result.counts.merge(run.hosted.reached);
}

}  // namespace support::workload
