#include "observe/actor_rows.hpp"

#include <chrono>
#include <future>
#include <memory>
#include <utility>

#include "observe/json_text.hpp"
#include "runtime/actor/journal_times.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/foreign_waits.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/services/node_calls.hpp"
#include "runtime/state/own_messages.hpp"

namespace casty::observe {

namespace {

using detail::cell;

constexpr std::chrono::milliseconds silence{200};
constexpr std::int64_t silence_ns = std::chrono::nanoseconds(silence).count();
constexpr int census_waits_max = 10;

std::string_view state_of(const cell& actor) noexcept {
  const auto has = [&](int flags) { return (actor.flags & flags) != 0; };
  if (has(detail::ending)) {
    return "stopping";
  }
  if (has(detail::restarting | detail::restart_requested)) {
    return "restarting";
  }
  if (has(detail::starting)) {
    return "starting";
  }
  if (has(detail::waiting)) {
    return "waiting";
  }
  return actor.mail.empty() ? "idle" : "runnable";
}

actor_row named_row(detail::system_services& system, const cell& actor) {
  const detail::actor_handle handle = handle_of(&actor);
  actor_row row{.key = actor_key_of(handle), .path = std::string(any_ref(handle).path().view())};
  if (const cell* const parent = __atomic_load_n(&actor.parent, __ATOMIC_ACQUIRE)) {
    row.parent = actor_key_of(handle_of(parent));
  }
  row.name =
      system.names.label_of(number_of(&actor)).value_or(row.path.substr(row.path.rfind('/') + 1));
  return row;
}

void describe_wait(detail::worker& worker, const cell& actor, actor_row& row) {
  const detail::rare_data& rare = *actor.rare;
  row.seconds = seconds_waited(worker, actor);
  const bool has_reply = (actor.flags & detail::resumable) != 0;
  row.awaits_journal = rare.journal.is_open && !has_reply;
  if (row.awaits_journal) {
    row.activity =
        "awaits the journal (" + std::string(name_of_operation(rare.journal.operation)) + ')';
  } else if (rare.awaited != nullptr) {
    row.awaited = describe_awaited(worker.system, rare.awaited);
    row.activity = "awaits " + row.awaited.text;
  } else {
    row.activity = has_reply ? "waits for its worker" : "is suspended";
  }
  row.activity += ", in " + std::string(rare.waiting.message->operations->name);
}

bool runs_attempt_of_call(const detail::worker& worker) noexcept {
  const detail::message_operations* const type = detail::load(worker.stats.handling);
  return type != nullptr && is_attempt_of_call(type->name);
}

}  // namespace

bool is_attempt_of_call(std::string_view message) noexcept {
  return message == "attempt_order" && detail::is_own_label(message);
}

std::string actor_row::shown_path() const {
  return is_performer ? name : path.substr(0, path.rfind('/') + 1) + name;
}

std::string json_of(const actor_row& row) {
  return json_object({{"path", json_string(row.path)},
                      {"shown_path", json_string(row.shown_path())},
                      {"name", json_string(row.name)},
                      {"state", json_string(row.state)},
                      {"activity", json_string(row.activity)},
                      {"seconds", row.seconds ? json_number(*row.seconds) : "null"},
                      {"mailbox", std::to_string(row.mailbox)},
                      {"stash", std::to_string(row.stash)},
                      {"children", std::to_string(row.children)},
                      {"worker", std::to_string(row.worker)},
                      {"is_in_cycle", json_bool(row.is_in_cycle)}});
}

std::string json_of(std::span<const actor_row> rows) {
  return json_array(rows, [](const actor_row& each) { return json_of(each); });
}

std::optional<std::string> name_of(detail::worker& worker, const cell& actor) {
  if (actor.rare == nullptr) {
    return std::nullopt;
  }
  if (const detail::path_step* const step = actor.rare->path;
      step != nullptr && step->name_length != 0) {
    return std::string(step->name());
  }
  return worker.system.names.label_of(number_of(&actor));
}

// An ask has no space for its begin, but its deadline and its timeout give that.
std::optional<double> seconds_waited(detail::worker& worker, const cell& actor) {
  const detail::rare_data& rare = *actor.rare;
  const detail::ask_state* const ask = rare.awaited;
  std::int64_t began = std::int64_t{rare.journal.began_us} * 1000;
  if (const std::optional<std::int64_t> start = detail::start_of_foreign_wait(ask)) {
    began = *start;
  } else if (!rare.journal.is_open) {
    if (ask == nullptr || !(ask->of_thread || (ask->has_timeout && ask->home == worker.inbox))) {
      return std::nullopt;
    }
    worker.ask_timeouts.begin_spans(worker.now);
    const std::uint16_t packed = detail::load(ask->head.tag);
    if (packed == UINT16_MAX || ask->timer.due == duration::max().count()) {
      return std::nullopt;
    }
    began = ask->timer.due -
            (packed & detail::packed_timeout_max) * detail::timeout_units[packed >> 14U];
  }
  return static_cast<double>(std::max<std::int64_t>(worker.now - began, 0)) / 1e9;
}

actor_row row_of(detail::worker& worker, const cell& actor, std::uint64_t mailbox) {
  actor_row row = named_row(worker.system, actor);
  row.state = state_of(actor);
  row.mailbox = mailbox;
  row.worker = worker.number;
  if (actor.rare != nullptr) {
    row.stash = std::min<std::uint64_t>(actor.rare->stash_size, detail::counted_messages_max);
    row.is_entity = actor.rare->token != nullptr;
    row.children = actor.rare->children;
  }
  if ((actor.flags & detail::waiting) != 0) {
    describe_wait(worker, actor, row);
  } else if (const detail::envelope* next = actor.mail.first();
             next != nullptr && next->kind != detail::envelope_kind::system) {
    if (next->kind != detail::envelope_kind::reply && (next->flags & detail::carrier_flag) != 0) {
      auto* const carrier = const_cast<detail::envelope*>(next);  // it is only read
      next = detail::payload_of<detail::identified_message>(carrier).message;
    }
    row.activity = "has " + std::string(next->operations->name) + " next";
  }
  return row;
}

std::optional<actor_row> blocker_of(detail::worker& worker) {
  const std::int64_t age = worker.stats.round_age(worker.system.now().count());
  const cell* const running = detail::load(worker.running);
  if (age < silence_ns || running == nullptr) {
    return std::nullopt;
  }
  actor_row row = named_row(worker.system, *running);
  const detail::message_operations* const type = detail::load(worker.stats.handling);
  row.state = "running";
  row.is_performer = row.name.starts_with(detail::performer_label);
  row.activity = row.is_performer  ? "runs"
                 : type == nullptr ? "starts or stops"
                                   : "handles " + std::string(type->name);
  row.seconds = static_cast<double>(age) / 1e9;
  row.worker = worker.number;
  return row;
}

// A silent worker gets no message, because those of all later requests would pile up behind it.
// The thread of a performer is silent from the start of its attempt.
census_result take_census(detail::worker_pool& system, detail::census::visitor visit) {
  census_result result;
  const auto ended = std::make_shared<std::promise<void>>();
  const std::future<void> end = ended->get_future();
  auto shared = std::make_shared<detail::census>(std::move(visit), [ended] { ended->set_value(); });
  const std::weak_ptr<detail::census> running = shared;
  const std::vector<detail::worker*> workers = system.all_workers();
  for (detail::worker* const each : workers) {
    const std::int64_t now = system.now().count();
    if (each->stats.round_age(now) + each->inbox->overdue_ns(now) < silence_ns &&
        !runs_attempt_of_call(*each)) {
      begin_census(shared, *each->inbox);
    } else {
      result.is_complete = result.is_complete && each->use != detail::worker_use::actors &&
                           each->use != detail::worker_use::routing;
    }
  }
  shared.reset();
  std::uint64_t progress = 0;
  for (int waits = 1; end.wait_for(silence) != std::future_status::ready; ++waits) {
    const std::shared_ptr<detail::census> late = running.lock();
    if (late != nullptr && (waits == census_waits_max ||
                            std::exchange(progress, late->progress()) == late->progress())) {
      late->cancel();
      result.is_complete = false;
      break;
    }
  }
  for (detail::worker* const each : workers) {
    if (std::optional<actor_row> blocker = blocker_of(*each)) {
      result.running.push_back(std::move(*blocker));
    }
  }
  return result;
}

}  // namespace casty::observe
