// Reads the metrics of a system from its workers, and from the layers above.
#include "casty/runtime/metrics.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "runtime/actor/journal_times.hpp"
#include "runtime/services/key_memory.hpp"
#include "runtime/services/overload_cause.hpp"
#include "runtime/system/engine.hpp"

namespace casty {

namespace {

using detail::message_label;
using detail::metric_list;
using worker_list = std::vector<detail::worker*>;

// A gauge, because a node finds them at its start, and a rate would miss those before a scrape.
constexpr detail::metric_info stale_snapshots_metric{
    "stale_snapshots", "Snapshots that the walk could not confirm or correct."};

double seconds_of(std::uint64_t nanoseconds) { return static_cast<double>(nanoseconds) / 1e9; }

void add_message_metrics(metric_list& to, const detail::engine& engine,
                         const worker_list& workers) {
  std::array<std::uint64_t, detail::message_labels_max> handled = {};
  for (const detail::worker* const each : workers) {
    each->stats.messages.visit(
        [&](message_label label, std::uint64_t count) { handled.at(label) += count; });
  }
  for (std::size_t label = 0; label < handled.size(); ++label) {
    const std::uint64_t time = engine.measures.handler_ns[label];
    const std::uint64_t failures = engine.measures.failures[label];
    if (label != detail::other_label && handled[label] + time + failures == 0) {
      continue;
    }
    const metric_labels labels{
        {"message", std::string(detail::name_of_label(static_cast<message_label>(label)))}};
    to.add({"messages_handled_total", "Messages that actors have handled."}, labels,
           handled[label]);
    to.add({"handler_seconds_total", "Time in handlers, sampled every 1 to 8 ms."}, labels,
           seconds_of(time));
    to.add({"actor_failures_total", "Exceptions that have left an actor."}, labels, failures);
  }
  const actor_system::message_counts counts = engine.totals();
  for (unsigned reason = 0; reason < dead_letter_reasons; ++reason) {
    to.add({"dead_letters_total", "Messages that no actor has handled."},
           {{"reason", std::string(to_string(static_cast<dead_letter_reason>(reason)))}},
           counts.dead_by_reason[reason]);
  }
}

// Actors take their messages along when they migrate, so only the sums of all workers are right.
void add_queue_metrics(metric_list& to, const worker_list& workers) {
  std::uint64_t stashed = 0;
  std::uint64_t waiting = 0;
  for (const detail::worker* const each : workers) {
    stashed += each->stashed;
    waiting += each->balance();
  }
  const auto at_least_zero = [](std::uint64_t sum) {  // the workers go on meanwhile
    return std::max<std::int64_t>(static_cast<std::int64_t>(sum), 0);
  };
  to.add({"messages_waiting", "Messages in mailboxes, and those that are being handled."}, {},
         at_least_zero(waiting));
  to.add({"messages_stashed", "Messages in stashes."}, {}, at_least_zero(stashed));
}

void add_worker_metrics(metric_list& to, const detail::worker& worker, std::int64_t now) {
  const bool is_shared = worker.use == detail::worker_use::actors;
  const bool is_routing = worker.use == detail::worker_use::routing;
  const char* const kind = worker.use == detail::worker_use::local ? "local"
                           : is_routing                            ? "routing"
                                                                   : "dedicated";
  const metric_labels labels{{"worker", is_shared ? std::to_string(worker.number) : kind}};
  const detail::worker_stats& stats = worker.stats;
  to.add({"worker_busy_seconds_total", "Time in which the worker has run actors."}, labels,
         seconds_of(stats.busy_ns));
  if (is_shared || is_routing) {
    to.add({"worker_delay_seconds", "Time since the worker has last looked for new messages."},
           labels, seconds_of(static_cast<std::uint64_t>(stats.round_age(now))));
  }
  to.add({"actors_started_total", "Actors that have started."}, {}, stats.started);
  to.add({"actors_stopped_total", "Actors that have stopped."}, {}, stats.stopped);
  to.add({"actor_restarts_total", "Restarts of actors."}, {}, stats.restarts);
}

void add_ask_metrics(metric_list& to, const detail::system_measures& measures,
                     const worker_list& workers) {
  constexpr detail::metric_info asks{"asks_total", "Asks to actors and entities."};
  constexpr detail::metric_info times{"ask_seconds",
                                      "Time from an ask to its end, for a sample of the asks."};
  to.add(asks, {}, measures.thread_asks);
  to.add(times, {}, measures.future_times);
  for (const detail::worker* const each : workers) {
    to.add(asks, {}, each->stats.asks);
    to.add(times, {}, each->stats.ask_times);
  }
  for (std::size_t code = 1; code < measures.ask_failures.size(); ++code) {
    const std::uint64_t count = measures.ask_failures[code];
    if (count != 0 || static_cast<errc>(code) == errc::timeout) {
      to.add({"ask_failures_total", "Asks and operations on distributed data that have failed."},
             {{"code", std::string(to_string(static_cast<errc>(code)))}}, count);
    }
  }
}

void add_journal_metrics(metric_list& to, const std::string& journal,
                         const detail::journal_stats& stats) {
  for (std::size_t at = 0; at < detail::journal_operations; ++at) {
    const std::string operation(name_of_operation(static_cast<detail::journal_operation>(at)));
    const metric_labels labels{{"journal", journal}, {"operation", operation}};
    to.add({"journal_seconds", "Time until a journal has replied to an actor."}, labels,
           stats.times[at]);
    to.add({"journal_failures_total", "Operations of a journal that have failed."}, labels,
           stats.failures[at]);
  }
  to.add({"journal_events_total", "Events that a journal has stored."}, {{"journal", journal}},
         stats.events);
  to.add({"recovery_seconds", "Time in which an actor has recovered its state."},
         {{"journal", journal}}, stats.recoveries);
}

void add_journals(metric_list& to, const detail::system_measures& measures,
                  const worker_list& workers, std::int64_t now) {
  const std::vector<detail::journal_name> names = measures.journal_names.get();
  const std::vector<detail::failure_run> failing = measures.failing_journals.read(now);
  for (std::size_t number = 0; number <= names.size(); ++number) {
    const std::string name = number == 0 ? "other" : names[number - 1].name;
    to.add({"journal_failing", "1 if an operation of a journal has failed in the last 40 s."},
           {{"journal", name}}, std::ranges::count(failing, name, &detail::failure_run::subject));
    for (const detail::worker* const each : workers) {
      add_journal_metrics(to, name, each->stats.journals[number]);
    }
  }
  for (const detail::journal_name& each : names) {
    if (const std::optional<std::uint64_t> commits = each.commits()) {
      to.add({"journal_commits_total", "Transactions that a journal has committed."},
             {{"journal", each.name}}, *commits);
    }
  }
}

void add_entity_metrics(metric_list& to, const detail::system_measures& measures) {
  std::size_t count = 0;
  for (const auto& each : detail::living(measures.entity_types)) {
    const metric_labels labels{
        {"entity_type", ++count <= detail::entity_type_labels_max ? each->type : "other"}};
    to.add({"entities", "Entities that run on this node."}, labels, each->running);
    to.add({"entity_starts_total", "Entities that this node has started."}, labels, each->starts);
    to.add({"shard_messages_waiting", "Messages that wait for the owner of their shard."}, labels,
           each->waiting);
    to.add({"asks_skipped_total", "Late asks that entities have skipped."}, labels,
           each->skipped_asks);
    to.add({"asks_refused_total", "Asks that were refused because of wait_max."}, labels,
           each->refused_asks);
    for (std::size_t cause = 0; cause < detail::overload_causes; ++cause) {
      to.add({"asks_refused_by_cause_total", "Refused asks, by the queue that was too slow."},
             {labels.front(), {"cause", detail::overload_cause_names.at(cause)}},
             each->refusals.at(cause));
    }
    to.add({"messages_held_total", "Stored messages that were held after crashes."}, labels,
           each->held_messages);
    to.add({"shard_moves_delayed_total", "Attempts to move a shard that have met a backlog."},
           labels, each->delayed_moves);
    to.add({"entities_scheduled", "Entities with reminders, open deliveries or an erasure."},
           labels, each->scheduled);
    to.add({"entities_late", "Scheduled entities whose work is more than a second late."}, labels,
           each->late);
    to.add({"deliveries_open", "Messages in outboxes that their receivers have not confirmed."},
           labels, each->open_deliveries);
    to.add({"poison_messages", "Reminders and deliveries that cannot be handled."}, labels,
           each->poison_messages);
    to.add({"wake_lists_failing", "Shards that cannot read or write their wake list."}, labels,
           each->failing_lists);
    to.add({"idempotency_keys", "Idempotency keys of the running entities."}, labels, each->keys);
    to.add({"idempotency_key_bytes", "Memory of the idempotency keys and their replies."}, labels,
           each->key_bytes);
    to.add({"long_replays", "Entities that replay a long history, or wait for their turn."}, labels,
           each->long_replays);
    to.add(stale_snapshots_metric, labels, 0);  // only hosted types can have any
  }
  if (count != 0) {
    to.add({"memory_limit_bytes", "The smaller of the machine's memory and the cgroup's limit."},
           {}, detail::memory_limit());
  }
}

void add_hosted_metrics(metric_list& to, const detail::system_measures& measures) {
  std::size_t count = 0;
  for (const auto& each : detail::living(measures.hosted_types)) {
    const std::string type = ++count <= detail::entity_type_labels_max ? each->type : "other";
    to.add({"commands_failed_total", "Commands of hosted entities whose handler has thrown."},
           {{"entity_type", type}}, each->failed_commands);
    to.add(stale_snapshots_metric, {{"entity_type", type}}, each->stale_snapshots);
    to.add({"walk_shards_left", "Shards whose snapshots the walk has yet to check."},
           {{"entity_type", type}}, each->unwalked_shards);
    to.add({"walk_entities_total", "Entities that the walk has visited."}, {{"entity_type", type}},
           each->walked_entities);
    to.add({"walk_corrections_total", "States that the walk has corrected."},
           {{"entity_type", type}}, each->corrected_snapshots);
    for (const detail::call_meter& call : each->calls) {
      const metric_labels labels{{"entity_type", type}, {"call", call.name}};
      to.add({"calls_open", "Calls to the outside that wait for a reply."}, labels, call.open);
      to.add({"call_oldest_seconds", "The age of the oldest open call."}, labels,
             static_cast<double>(call.oldest_ms) / 1000);
      to.add({"call_failures_total", "Attempts of calls that have failed."}, labels, call.failures);
      to.add({"calls_queued", "Calls that wait for a slot of their performer."}, labels,
             call.queued);
      to.add({"call_attempts_hung", "Attempts that block their thread beyond their timeout."},
             labels, call.hung + call.abandoned);
      to.add({"calls_unanswered_total", "Calls that have reached their time limit."}, labels,
             call.unanswered);
    }
  }
}

void add_source_metrics(metric_list& to, const char* side, const detail::source_counts& counts) {
  const metric_labels labels{{"side", side}};
  to.add({"sources_open", "Streams that are neither complete nor broken."}, labels, counts.open);
  to.add({"source_elements_total", "Elements that sinks have sent, or readers have received."},
         labels, counts.elements);
  to.add({"sources_broken_total", "Streams that have ended before they were complete."}, labels,
         counts.broken);
}

}  // namespace

metrics_snapshot metrics_of(actor_system& system) {
  const detail::engine& engine = detail::engine_of(*detail::services_of(system));
  const worker_list workers = engine.all_workers();
  metric_list list;
  add_message_metrics(list, engine, workers);
  add_queue_metrics(list, workers);
  const std::int64_t now = engine.now().count();
  for (const detail::worker* const each : workers) {
    if (each->use != detail::worker_use::timers) {
      add_worker_metrics(list, *each, now);
    }
  }
  add_ask_metrics(list, engine.measures, workers);
  add_journals(list, engine.measures, workers, now);
  add_entity_metrics(list, engine.measures);
  add_hosted_metrics(list, engine.measures);
  add_source_metrics(list, "sink", engine.sinks);
  add_source_metrics(list, "reader", engine.readers);
  for (const auto& each : detail::living(engine.measures.sources)) {
    each->add_metrics(list);
  }
  return list.snapshot();
}

}  // namespace casty
