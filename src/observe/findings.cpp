#include "observe/findings.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <set>

#include "observe/work_findings.hpp"
#include "runtime/services/key_memory.hpp"
#include "runtime/state/own_messages.hpp"

namespace casty::observe {

namespace {

constexpr std::int64_t second_ns = 1'000'000'000;
constexpr std::int64_t remembered_ns = 30 * second_ns;
constexpr std::size_t findings_a_kind_max = 3;
constexpr std::uint64_t long_queue = 100;

std::string seconds_text(std::int64_t nanoseconds) {
  const std::int64_t tenths = nanoseconds / (second_ns / 10);
  return std::to_string(tenths / 10) + (tenths < 100 ? '.' + std::to_string(tenths % 10) : "") +
         " s";
}

std::string percent_text(double share) {
  return std::to_string(std::lround(std::min(share, 1.0) * 100)) + " %";
}

std::string ago_text(std::int64_t nanoseconds) {
  return nanoseconds < second_ns ? "just now" : std::to_string(nanoseconds / second_ns) + " s ago";
}

std::string run_text(const detail::failure_run& run, std::int64_t now) {
  return seconds_text(std::max(run.last_at - run.first_at, second_ns / 10)) + ", the last time " +
         ago_text(now - run.last_at) + ": " + run.reason;
}

std::int64_t waited_ns(const actor_row& row) {
  return static_cast<std::int64_t>(row.seconds.value_or(0) * 1e9);
}

std::string effect_of_blocking(const detail::worker& blocked) {
  switch (blocked.use) {
    case detail::worker_use::actors:
      return "It blocks worker " + std::to_string(blocked.number) + ", and all actors on it.";
    case detail::worker_use::routing:
      return "It blocks a routing thread; look for a callback that blocks.";
    case detail::worker_use::local:
      return "Messages wait for its local worker.";
    default:
      return "Messages wait for its dedicated thread.";
  }
}

// Returns the actors that it names.
std::vector<std::string> add_blocked_handlers(std::vector<finding>& to, detail::worker_pool& system,
                                              std::int64_t now) {
  std::vector<std::string> named;
  std::set<std::string> performers;
  for (detail::worker* const each : system.all_workers()) {
    const std::optional<actor_row> row = blocker_of(*each);
    const std::int64_t age = each->stats.round_age(now);
    const bool is_shared = each->use == detail::worker_use::actors;
    const bool is_problem = is_shared || each->use == detail::worker_use::routing;
    // Calls wait elsewhere for a performer, and many of its threads may hang for the same reason.
    const bool is_performer = row && row->is_performer;
    if (!row || age <= detail::stall_ns ||
        (is_performer ? !performers.insert(row->name.substr(0, row->name.find(" for '"))).second
                      : !is_problem && each->inbox->empty())) {
      continue;
    }
    named.push_back(row->path.substr(0, row->path.rfind('/') + 1) + row->name);  // as in the log
    if (is_performer) {
      std::string text = "A " + row->name + " has not returned for " + seconds_text(age) + '.';
      if (is_problem) {
        text += ' ' + effect_of_blocking(*each) + " A performer with a reply_to must not block.";
      }
      to.push_back({"blocked_handler", text, is_problem});
      continue;
    }
    to.push_back({"blocked_handler",
                  named.back() + ' ' + row->activity + ", and has not returned for " +
                      seconds_text(age) + ". " + effect_of_blocking(*each),
                  is_problem});
  }
  const std::optional<detail::stall> last = system.measures.long_handler.get();
  if (last && now - last->seen_at < remembered_ns &&
      std::ranges::find(named, last->actor) == named.end()) {
    named.push_back(last->actor);
    to.push_back({"blocked_handler", last->actor + " has blocked its worker for " +
                                         seconds_text(last->lasted_ns) +
                                         (last->activity.empty() ? "" : " in " + last->activity) +
                                         ", " + ago_text(now - last->seen_at) + '.'});
  }
  return named;
}

// A worker is overloaded if it is busy, and its actors have lately waited long for a turn. No
// single actor need be busy then, so the finding names the message that takes most of the time.
void add_overloaded_workers(std::vector<finding>& to, detail::worker_pool& system,
                            std::int64_t now) {
  std::vector<const detail::worker_inbox*> overloaded;
  for (const auto& each : system.workers) {
    if (each->stats.round_age(now) != 0 &&
        detail::load(each->stats.long_round_ended) > now - second_ns) {
      overloaded.push_back(each->inbox);
    }
  }
  const auto ranking = system.measures.busiest.read(now);
  std::map<std::string, std::uint64_t> times;
  for (const auto& [sampled, time] : ranking.items) {
    const std::string message(detail::name_of_label(sampled.message));
    if (std::ranges::count(overloaded, detail::load(sampled.actor.actor->owner)) != 0 &&
        sampled.message != detail::other_label && !detail::is_own_label(message)) {
      times[message] += time;
    }
  }
  // A process that was only suspended for a moment has spent little time in handlers.
  if (times.empty() || static_cast<double>(ranking.total) / 1e9 < ranking.seconds / 2) {
    return;
  }
  const auto most = std::ranges::max_element(times, {}, [](auto& each) { return each.second; });
  to.push_back({"overloaded_workers", "Handlers overload " + std::to_string(overloaded.size()) +
                                          " of " + std::to_string(system.workers.size()) +
                                          " workers, mostly with " + most->first + '.'});
}

void add_slow_journal(std::vector<finding>& to, const detail::system_measures& measures,
                      const actor_survey& survey, std::int64_t now) {
  std::optional<detail::stall> last = measures.slow_journal.get();
  // Workers do not watch a call without a timeout, such as a replicated write.
  const auto longest = std::ranges::find_if(survey.waiting, &actor_row::awaits_journal);
  if ((!last || now - last->seen_at >= second_ns) && longest != survey.waiting.end() &&
      waited_ns(*longest) > detail::stall_ns) {
    last = {longest->shown_path(), "reply", waited_ns(*longest), now};
  }
  if (!last || now - last->seen_at >= remembered_ns) {
    return;
  }
  const auto waiting = std::ranges::count_if(survey.waiting, &actor_row::awaits_journal);
  const std::string others =
      waiting < 2 ? "" : ' ' + std::to_string(waiting) + " actors await a journal now.";
  const std::int64_t age = now - last->seen_at;
  to.push_back({"slow_journal", "A journal is slow: " + last->actor + " has waited " +
                                    seconds_text(last->lasted_ns) + " for its " + last->activity +
                                    (age < second_ns ? "" : ", " + ago_text(age)) + '.' + others});
}

void add_restart_loops(std::vector<finding>& to, const detail::system_measures& measures,
                       std::int64_t now) {
  constexpr std::uint64_t failures_min = 3;
  std::vector<detail::failure_run> actors;
  for (const auto& each : measures.actor_failures.entries()) {
    if (now - each->last_at >= 2 * remembered_ns) {  // a back-off may last for 30 s
      continue;
    }
    auto known = std::ranges::find(actors, each->actor, &detail::failure_run::subject);
    if (known == actors.end()) {
      known = actors.insert(known, {each->actor, each->reason, each->first_at, each->last_at});
    }
    known->first_at = std::min(known->first_at, each->first_at);
    known->count += each->count;
  }
  std::erase_if(actors, [](const detail::failure_run& each) { return each.count < failures_min; });
  for (const detail::failure_run& each : at_most(findings_a_kind_max, actors)) {
    to.push_back({"restart_loop", each.subject + " keeps failing: " + std::to_string(each.count) +
                                      " times in " + run_text(each, now)});
  }
}

// A single failure is ordinary. `describe` turns a subject into the beginning of the sentence.
void add_failure_runs(std::vector<finding>& to, const std::string& kind,
                      const detail::failure_runs& from, std::int64_t now,
                      std::string (*describe)(const std::string& subject)) {
  std::vector<detail::failure_run> runs = from.read(now);
  std::erase_if(runs, [now](const detail::failure_run& each) {
    return each.count < 2 || now - each.last_at >= remembered_ns;
  });
  std::ranges::sort(runs, std::greater(), &detail::failure_run::last_at);
  for (const detail::failure_run& each : at_most(findings_a_kind_max, runs)) {
    to.push_back({kind, describe(each.subject) + " repeatedly within " + run_text(each, now)});
  }
}

void add_failures(std::vector<finding>& to, const detail::system_measures& measures,
                  std::int64_t now) {
  add_failure_runs(
      to, "failing_journal", measures.failing_journals, now, [](const std::string& name) {
        return (name == "other" ? "A journal" : "The journal '" + name + "'") + " has failed";
      });
  add_failure_runs(
      to, "failing_entities", measures.failing_entities, now,
      [](const std::string& type) { return "Entities of '" + type + "' have failed"; });
}

// A long wait may be intended, as long as no message waits behind it.
void add_slow_entity(std::vector<finding>& to, const actor_survey& survey) {
  const auto is_slow = [](const actor_row& each) {
    return each.is_entity && !each.awaits_journal && !each.is_in_cycle &&
           waited_ns(each) >= 2 * second_ns;
  };
  auto named = std::ranges::find_if(
      survey.waiting, [&](const actor_row& each) { return is_slow(each) && each.mailbox > 0; });
  if (named == survey.waiting.end()) {
    named = std::ranges::find_if(survey.waiting, is_slow);
  }
  if (named != survey.waiting.end()) {
    const auto count = std::ranges::count_if(survey.waiting, is_slow);
    to.push_back({"slow_entity",
                  named->shown_path() + " has handled no message for " +
                      seconds_text(waited_ns(*named)) + ": it " + named->activity + '.' +
                      (count < 2 ? "" : ' ' + std::to_string(count) + " entities wait so long."),
                  named->mailbox > 0});
  }
}

void add_long_mailboxes(std::vector<finding>& to, const actor_survey& survey) {
  for (const actor_row& row : at_most(findings_a_kind_max, survey.mailboxes)) {
    if (row.mailbox >= long_queue) {
      to.push_back({"long_mailbox",
                    row.shown_path() + " has " +
                        (row.mailbox < detail::counted_messages_max ? "" : "more than ") +
                        std::to_string(row.mailbox) + " messages in its mailbox" +
                        (row.state == "waiting" ? ". It " + row.activity : "") + '.',
                    false});
    }
  }
}

void add_trouble(std::vector<finding>& to, const std::string& kind, const std::string& type,
                 const std::optional<detail::entity_trouble>& last, std::int64_t now) {
  if (last && now - last->seen_at < remembered_ns) {
    to.push_back({kind, "The entity '" + last->entity + "' of '" + type + "' " +
                            std::string(last->effect) + ", the last time " +
                            ago_text(now - last->seen_at) + '.'});
  }
}

void add_entity_findings(std::vector<finding>& to, const detail::entity_meter& meter,
                         std::int64_t now) {
  constexpr std::uint64_t samples_min = 8;
  if (const std::int64_t waiting = meter.waiting; waiting >= std::int64_t{long_queue}) {
    to.push_back({"shard_queue", std::to_string(waiting) + " messages to '" + meter.type +
                                     "' wait for the owners of their shards."});
  }
  add_work_findings(to, meter, now);
  if (meter.failing_lists > 0) {
    to.push_back(
        {"wake_list", "A wake list of '" + meter.type +
                          "' cannot be read or written, so reminders and deliveries wait."});
  }
  if (meter.poison_messages > 0) {
    const auto named = meter.poison_entities.get();
    to.push_back({"poison_message",
                  "Reminders or deliveries of '" + meter.type + "' cannot be handled" +
                      (named.empty() ? "" : ", for example of '" + named.begin()->second + "'") +
                      ". The log has the reason, and casty entity --work lists them."});
  }
  add_trouble(to, "overloaded_entity", meter.type, meter.overload.get(), now);
  add_trouble(to, "delayed_move", meter.type, meter.delayed_move.get(), now);
  if (meter.late > 0) {
    to.push_back({"late_work", "Reminders or deliveries of '" + meter.type + "' are late."});
  }
  if (const std::int64_t replays = meter.long_replays; replays > 0) {
    to.push_back({"long_replays",
                  "Entities of '" + meter.type + "' replay long histories, and their requests " +
                      "wait: " + std::to_string(replays) +
                      " now. With replays_in_background, they would serve their former states.",
                  false});
  }
  const auto ranking = meter.busiest.read(now);
  if (meter.is_singleton || ranking.items.empty()) {
    return;
  }
  const auto& [id, messages] = ranking.items.front();
  const double share = static_cast<double>(messages) / static_cast<double>(ranking.total);
  if (share >= 0.5 && messages >= samples_min * detail::entity_meter::sampling_interval) {
    to.push_back({"hot_entity",
                  "The entity '" + id + "' of '" + meter.type + "' is hot: it gets " +
                      percent_text(share) + " of the type's messages on this node, about " +
                      std::to_string(std::lround(static_cast<double>(messages) / ranking.seconds)) +
                      " a second.",
                  false});
  }
}

void add_key_memory(std::vector<finding>& to, const detail::system_measures& measures) {
  const auto mebibytes = [](std::int64_t bytes) { return std::to_string(bytes >> 20U) + " MiB"; };
  if (const detail::key_memory used = detail::key_memory_of(measures); used.is_large()) {
    to.push_back({"key_memory", "Idempotency keys take " + mebibytes(used.bytes) + " of the " +
                                    mebibytes(detail::memory_limit()) + " of this node, and '" +
                                    used.largest_type +
                                    "' has the most. Lower its keep_keys_for, or add memory or "
                                    "nodes."});
  }
}

void add_stale_snapshots(std::vector<finding>& to, const detail::hosted_meter& type) {
  if (type.stale_snapshots != 0) {
    to.push_back({"stale_snapshots",
                  "Snapshots of '" + type.type +
                      "' cannot be checked or replaced, so entities may have wrong states. The log "
                      "has the reason."});
  }
}

void add_walk(std::vector<finding>& to, const detail::hosted_meter& type) {
  if (type.unrepeatable_replays != 0) {
    to.push_back({"unrepeatable_replay",
                  "Two replays of an entity of '" + type.type +
                      "' have given different states, so an event handler is not deterministic. "
                      "The log names the entity."});
  }
  // After a restart, shards count until their positions are loaded, which is not worth a note. The
  // first visit may be that of the empty id, which each lap tries.
  if (const std::int64_t shards = type.unwalked_shards;
      shards > 0 && (type.walked_entities > 1 || type.walk_awaits_version)) {
    to.push_back({"walk",
                  "The walk of '" + type.type + "' " +
                      (type.walk_awaits_version ? "waits until all members have one version"
                                                : "checks the snapshots") +
                      ". Shards left on this node: " + std::to_string(shards) +
                      ", entities visited: " + std::to_string(type.walked_entities) +
                      ", states corrected: " + std::to_string(type.corrected_snapshots) + '.',
                  false});
  }
}

void add_old_calls(std::vector<finding>& to, const detail::hosted_meter& type) {
  constexpr std::int64_t old_call_ms = 30'000;
  for (const detail::call_meter& each : type.calls) {
    if (const std::int64_t hung = each.hung; hung != 0) {
      to.push_back(
          {"hung_attempts",
           "Attempts of the call " + each.name + " hang beyond their timeout, and keep " +
               std::to_string(hung) + " of its slots, for example for '" + type.type + '/' +
               each.hung_entity.get() +
               "'. Set a timeout in the performer's client, or raise call_options::abandoned_max.",
           each.queued != 0});
    }
    if (const std::int64_t age = each.oldest_ms; age >= old_call_ms) {
      to.push_back({"old_call", "A call " + each.name + " of '" + type.type + '/' +
                                    each.oldest_entity.get() + "' has had no reply for " +
                                    std::to_string(age / 1000) +
                                    " s. casty entity --show has the reason."});
    }
  }
}

void add_busy_actors(std::vector<finding>& to, detail::worker_pool& system,
                     const std::vector<std::string>& blocking, std::int64_t now) {
  const auto ranking = system.measures.busiest.read(now);
  for (const auto& [sampled, time] : at_most(findings_a_kind_max, ranking.items)) {
    const double share = static_cast<double>(time) / 1e9 / ranking.seconds;
    const detail::worker_inbox* const home = detail::load(sampled.actor.actor->owner);
    const bool is_shared =
        std::ranges::any_of(system.workers, [&](const auto& each) { return each->inbox == home; });
    const std::string path = shown_path_of(system, sampled.actor);
    if (share >= 0.5 && is_shared && path.starts_with('/') &&
        std::ranges::find(blocking, path) == blocking.end()) {
      to.push_back({"busy_actor",
                    path + " takes " + percent_text(share) + " of a worker, lately for " +
                        std::string(detail::name_of_label(sampled.message)) + '.',
                    false});
    }
  }
}

}  // namespace

void finder::add_cycles(std::vector<finding>& to, const actor_survey& survey,
                        std::int64_t surveyed_at, std::int64_t now) {
  constexpr std::size_t named_max = 5;
  std::erase_if(cycles_, [&](const auto& each) { return now - each.second >= remembered_ns; });
  for (const std::vector<actor_row>& cycle : survey.cycles) {
    std::string text;
    for (const actor_row& each : at_most(named_max, cycle)) {
      text += (text.empty() ? "" : "; ") + each.shown_path() + " awaits " + each.awaited.text;
    }
    text += cycle.size() > named_max ? "; and so on" : "";
    if (cycles_.size() < findings_a_kind_max || cycles_.contains(text)) {
      cycles_[text] = surveyed_at;
    }
  }
  for (const auto& [text, seen_at] : cycles_) {
    to.push_back({"await_cycle", (seen_at == surveyed_at ? "Actors await each other: "
                                                         : "Actors have awaited each other " +
                                                               ago_text(now - seen_at) + ": ") +
                                     text + '.'});
  }
}

std::vector<finding> finder::findings_of(detail::worker_pool& system, const actor_survey& survey,
                                         std::int64_t surveyed_at) {
  const std::int64_t now = system.now().count();
  std::vector<finding> found;
  const std::vector<std::string> blocking = add_blocked_handlers(found, system, now);
  add_overloaded_workers(found, system, now);
  add_slow_journal(found, system.measures, survey, now);
  add_cycles(found, survey, surveyed_at, now);
  add_restart_loops(found, system.measures, now);
  add_slow_entity(found, survey);
  add_failures(found, system.measures, now);
  for (const auto& each : living(system.measures.entity_types)) {
    add_entity_findings(found, *each, now);
  }
  for (const auto& each : living(system.measures.hosted_types)) {
    add_old_calls(found, *each);
    add_stale_snapshots(found, *each);
    add_walk(found, *each);
  }
  add_key_memory(found, system.measures);
  for (const auto& each : living(system.measures.sources)) {
    if (auto* const source = dynamic_cast<finding_source*>(each.get())) {
      source->add_findings(found);
    }
  }
  // Each of the problems above can make asks fail, so this symptom follows them.
  add_failure_runs(found, "failing_asks", system.measures.failing_asks, now,
                   [](const std::string& /*request*/) { return std::string("Asks have failed"); });
  add_long_mailboxes(found, survey);
  add_busy_actors(found, system, blocking, now);
  return found;
}

}  // namespace casty::observe
