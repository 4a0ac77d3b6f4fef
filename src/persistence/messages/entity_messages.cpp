#include "persistence/messages/entity_messages.hpp"

#include <algorithm>
#include <iterator>

#include "casty/runtime/context.hpp"
#include "core/check.hpp"
#include "core/error_detail.hpp"
#include "persistence/detail/key_records.hpp"
#include "persistence/messages/work_warnings.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/limited_log.hpp"

namespace casty::detail {

namespace {

constexpr duration erasure_permission_timeout = duration::seconds(2);  // commands wait meanwhile

// Due times are rounded up, and the result is not.
wall_ms latest_interval_start(const std::vector<messages_record>& records) noexcept {
  wall_ms latest = 0;
  for (const messages_record& record : records) {
    for (const stored_reminder& each : record.reminders) {
      latest = each.interval == 0 ? latest : std::max(latest, each.due - each.interval - 1);
    }
  }
  return latest;
}

}  // namespace

entity_messages::entity_messages(const entity_log& log, std::size_t commands)
    : log_(&log), waker_(entity_waker::of(log, state_.records, commands)) {}

void entity_messages::reset() { state_ = {}; }

void entity_messages::replay(const messages_record& record, std::uint64_t sequence) {
  state_.records.apply(record);
  state_.blank_until = record.is_blank ? sequence : 0;
}

void entity_messages::erased(std::uint64_t sequence) {
  state_.erases = false;
  state_.records.erase(sequence);
  state_.blank_until = sequence;
}

void entity_messages::recovered() {
  state_.recovered_index = state_.records.last_index();
  state_.announced = state_.records.earliest_reminder();
  waker_->recovered();
}

void entity_messages::accept(command_draft& draft) {
  if (draft.erases() && draft.erasure_id() == 0) {
    add_action(shared_function<void()>([this] {
      log_erasure("its handler");
      if (const wake_host* const shard = waker_->shard()) {
        shard->review_erasure(self_of(log_->actor()));
      }
    }));
  }
  if (draft.needs_commit()) {
    state_.erases = draft.erases();
    stage(draft.take_record());
    warn_of_empty_ids(*log_, state_.unwritten.back());
  }
  std::ranges::move(draft.actions(), std::back_inserter(state_.actions));
}

void entity_messages::run_actions() noexcept {
  const trace_switch untraced;  // the actions belong to several commands
  for (const shared_function<void()>& action : std::exchange(state_.actions, {})) {
    try {
      action();
    } catch (...) {
      system_of(log_->actor())
          ->log.write_exception("a function of after_commit has failed", std::current_exception());
    }
  }
}

void entity_messages::log_refusal(const error& refusal) const {
  system_services& system = *system_of(log_->actor());
  log_limited(system, system.measures.refusal_log, log_level::error,
              "a command was refused, and has stored nothing",
              {{"entity", log_->id()}, {"reason", detail_of(refusal)}},
              shown_path_of(system, handle_of(log_->actor())));
}

void entity_messages::log_erasure(std::string_view origin) const {
  write_log(log_level::info, "an entity is erased", {{"entity", log_->id()}, {"origin", origin}});
}

void entity_messages::write_log(log_level level, std::string_view text,
                                logger::fields fields) const {
  system_services& system = *system_of(log_->actor());
  system.log.write(level, text, fields, shown_path_of(system, handle_of(log_->actor())));
}

void entity_messages::stage(messages_record&& record) {
  state_.records.apply(state_.unwritten.emplace_back(std::move(record)));
}

void entity_messages::stage(stored_reminder changed) {
  messages_record record;
  record.reminders.push_back(std::move(changed));
  stage(std::move(record));
}

void entity_messages::stage_end_of_erasure() {
  stage(messages_record{.ends_erasure = true});
  forget_unfinished_erasure(*log_, *waker_);
}

// Otherwise intervals and retries would last as long as the jump, and a repaired handler would
// wait for the backoff of the former program.
bool entity_messages::stage_corrections(std::size_t bytes_max) {
  messages_record record;
  std::size_t bytes = 0;
  const wall_ms time = waker_->now();
  const wall_ms retry_limit = latest_retry(waker_->earliest_failure(), time);
  for (const auto& [key, each] : state_.records.reminders()) {
    const bool is_ahead = each.interval != 0 && each.due - time > 2 * each.interval;
    if ((is_ahead || each.retry_at > retry_limit) && bytes < bytes_max) {
      bytes += bytes_of(each);
      stored_reminder& moved = record.reminders.emplace_back(each);
      moved.due = is_ahead ? time + each.interval + ((each.due - time) % each.interval) : each.due;
      moved.retry_at = is_ahead || each.due > time ? 0 : each.due;  // it still counts as failing
    }
  }
  if (record.reminders.empty()) {
    return false;
  }
  stage(std::move(record));
  return true;
}

// An entity that stops before each wake-up would lose the same receipt again and again.
bool entity_messages::confirm(const delivery_number& number) {
  if (!state_.records.confirm(number, waker_->now())) {
    return false;
  }
  state_.receipts.push_back(number.index);
  waker_->continue_work();
  return number.index <= state_.recovered_index;
}

// The floor of the list may pass the ticket now, so the next delivery needs a new one.
entity_work entity_messages::report(std::uint64_t list) {
  CASTY_CHECK(state_.unwritten.empty() && state_.receipts.empty(), "a report is about stored work");
  waker_->continue_work();
  const message_records& records = state_.records;
  report_unfinished_erasure(*log_, records, *waker_);
  state_.list = 0;
  state_.announced = records.earliest_reminder();
  const auto poison = std::ranges::count_if(records.reminders(), [&records](const auto& each) {
    return each.second.retry_at != 0 || records.is_held(each.second);
  });
  return {waker_->next_work(), records.oldest_ticket(list),
          static_cast<std::uint32_t>(records.deliveries().size()),
          static_cast<std::uint32_t>(poison)};
}

bool entity_messages::needs_ticket() const noexcept {
  return state_.list == 0 && std::ranges::any_of(state_.unwritten, [](const messages_record& each) {
           return !each.deliveries.empty();
         });
}

wall_ms entity_messages::unannounced_time() const noexcept {
  wall_ms due = never_due;
  if (waker_->shard() == nullptr) {
    return due;
  }
  for (const messages_record& record : state_.unwritten) {
    for (const stored_reminder& each : record.reminders) {
      due = each.fires_at() < state_.announced ? std::min(due, each.fires_at()) : due;
    }
  }
  if (state_.erases) {
    return waker_->now();
  }
  return needs_ticket() ? std::min(due, waker_->now() + retry_pause_min) : due;
}

bool entity_messages::needs_preparation() const {
  return !state_.unwritten.empty() && unannounced_time() != never_due;
}

task<wake_grant> entity_messages::prepare() {
  const wall_ms made_at = std::max(waker_->now(), latest_interval_start(state_.unwritten));
  const wall_ms due = unannounced_time();
  const bool has_deliveries = needs_ticket();
  auto announcing = ask_journal<wake_grant>(log_->actor(), [&](reply_to<wake_grant> done) {
    waker_->shard()->announce(self_of(log_->actor()),
                              {due, has_deliveries, std::move(done), made_at});
  });
  result<wake_grant> grant = co_await announcing;
  if (!grant) {
    co_return refusal<wake_grant>({errc::unavailable, "the wake list has not replied"});
  }
  state_.announced = std::min(state_.announced, due);  // a recovery follows each failure
  if (has_deliveries) {
    state_.list = grant->list;
    state_.ticket = grant->ticket;
  }
  co_return std::move(*grant);
}

void entity_messages::seal(std::vector<stored_value>& events) {
  if (state_.unwritten.empty()) {
    return;
  }
  const bool stays_blank = is_blank() && std::ranges::all_of(events, is_about_requests);
  state_.unwritten.front().confirmed = std::exchange(state_.receipts, {});
  for (messages_record& record : std::exchange(state_.unwritten, {})) {
    for (stored_delivery& each : record.deliveries) {
      CASTY_CHECK(state_.list != 0, "a delivery is written only with a ticket");
      each.number = {state_.list, state_.ticket, each.number.index};
      state_.records.set_number(each.number);
    }
    record.is_blank = stays_blank;
    events.push_back(messages_event(record));
  }
  if (state_.erases) {
    events.push_back(erased_event());
  }
  state_.blank_until = stays_blank ? log_->sequence() + events.size() : 0;
  state_.is_sealed = true;
  waker_->work_begins();  // a write that fails may have set a reminder
}

void entity_messages::committed() {
  if (std::exchange(state_.is_sealed, false)) {
    waker_->committed();
  }
}

// Nothing would wake a descendant that has stopped, so it does not wait.
task<bool> entity_messages::prepare_deletion() {
  if (waker_->shard() == nullptr) {
    co_return true;
  }
  if (log_->is_frozen() && log_->sequence() != 0) {
    waker_->delay_erasure({});
    co_return false;
  }
  auto asking = request_journal<journal_status>(log_->actor(), [&](reply_to<journal_status> done) {
    waker_->shard()->prepare_erasure(self_of(log_->actor()), state_.records.erased_at(),
                                     std::move(done));
  });
  auto waiting = std::move(asking).within(erasure_permission_timeout).outcome();
  const result<journal_status> reply = co_await waiting;
  waker_->delay_erasure(reply ? reply->detail : "its shard cannot read the offsets of projections");
  co_return reply && !reply->failed();
}

// Each snapshot stores all records again, so it waits until it saves more than it costs.
bool entity_messages::allows_snapshot(std::uint64_t new_events) const noexcept {
  return !state_.erases && state_.records.erased_at() == 0 && new_events >= state_.records.size();
}

std::vector<stored_value> entity_messages::stored_again(std::size_t others) {
  std::vector<stored_value> events;
  if (state_.records.size() == 0 && state_.records.erasure_id() == 0 && state_.receipts.empty() &&
      !is_blank()) {
    return events;
  }
  for (messages_record& part : state_.records.parts()) {
    part.confirmed = std::exchange(state_.receipts, {});
    part.is_blank = is_blank();
    events.push_back(messages_event(part));
  }
  state_.blank_until = is_blank() ? log_->sequence() + others + events.size() : 0;
  return events;
}

}  // namespace casty::detail
