#include "persistence/messages/entity_messages.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "casty/runtime/context.hpp"
#include "core/check.hpp"
#include "core/error_detail.hpp"
#include "persistence/messages/stored_trace.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

constexpr duration level_pause = duration::milliseconds(5);
constexpr duration level_timeout = duration::seconds(10);

// See `recoverable_protocol`.
envelope* seal_call(const actor_handle& entity, std::size_t commands,
                    std::shared_ptr<const open_call> call) {
  return seal_with<entity_call>(
      entity, static_cast<std::uint16_t>(commands + 2),
      [&](void* storage) { ::new (storage) entity_call{std::move(call)}; });
}

void fail_call(const void* message, errc failure) {
  static_cast<const entity_call*>(message)->call->fail(failure);
}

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

void post_call(const actor_handle& entity, std::shared_ptr<const open_call> call) {
  static constexpr request_operations operations{&operations_of<entity_call>, &fail_call};
  const std::size_t commands = call->readers.size();
  post_identified({{}, &operations}, seal_call(entity, commands, std::move(call)));
}

duration wall_time_of(entity_base& entity) noexcept {
  return system_of(entity.self_)->platform.clock->wall_time();
}

command_draft& draft_of(entity_base& entity) {
  if (entity.messages().running_draft() == nullptr) {
    throw error(errc::bad_argument, "a command_context is only valid during its handler");
  }
  return *entity.messages().running_draft();
}

entity_messages& entity_base::messages() {
  if (messages_ == nullptr) {
    messages_ = std::make_unique<entity_messages>(*this);
  }
  return *messages_;
}

void entity_base::check_draft() const { messages_->running_draft()->check(); }

task<void> entity_base::serve(const entity_call& message) {
  end_request(self_);
  return messages().serve(message.call.get());
}

entity_messages::entity_messages(entity_base& entity)
    : entity_(entity),
      self_(entity.self_),
      list_(fencing_token_of(self_) == nullptr ? nullptr : &storage_of(*entity.token_).wakes()),
      single_batch_(self_, 1, 0) {}

// A later behavior of the actor has no handler for the timer.
entity_messages::~entity_messages() {
  (void)cancel_timer(self_, own_timer_key);
  if (list_ == nullptr && state_.records.erased_at() != 0) {
    logger(system_of(self_), self_)
        .warning("an erased actor ends before its data is deleted; its next start does that");
  }
}

void entity_messages::reset() { state_ = {}; }

bool entity_messages::replay(entity_base& entity, const stored_value& event) {
  const std::uint64_t sequence = entity.sequence_ + 1;
  if (is_erased_event(event)) {
    entity.messages().apply_erasure(sequence);
  } else if (const std::optional<messages_record> record = messages_in(event)) {
    recovered_state& state = entity.messages().state_;
    state.records.apply(*record);
    state.blank_until = record->is_blank ? sequence : 0;
  } else {
    return false;
  }
  (void)entity.messages().has_level();  // a new cluster may have found the data of an earlier one
  return true;
}

void entity_messages::apply_erasure(std::uint64_t sequence) {
  entity_.reset_state();
  entity_.requests_.drop_replies();
  entity_.snapshots_.clear();
  entity_.last_snapshot_ = sequence;
  entity_.is_partial_ = false;
  state_.records.erase(sequence);
  state_.blank_until = sequence;
}

void entity_messages::recovered() {
  state_.recovered_index = state_.records.last_index();
  state_.announced = state_.records.earliest_reminder();
  if (list_ == nullptr) {
    set_own_timer(next_work());
  } else if (next_work() != never_due) {
    list_->found_work(self_of(self_));
  }
}

void entity_messages::accept(command_draft& draft) {
  if (draft.needs_commit()) {
    state_.erases = draft.erases();
    state_.records.apply(state_.unwritten.emplace_back(draft.take_record()));
  }
  std::ranges::move(draft.actions(), std::back_inserter(state_.actions));
}

void entity_messages::run_actions() noexcept {
  const trace_switch untraced;  // the actions belong to several commands
  for (const shared_function<void()>& action : std::exchange(state_.actions, {})) {
    try {
      action();
    } catch (...) {
      system_of(self_)->log.write_exception("a function of after_commit has failed",
                                            std::current_exception());
    }
  }
}

void entity_messages::log_refusal(const error& refusal) const {
  system_services& system = *system_of(self_);
  if (system.measures.refusal_log.allows(system.now().count())) {
    logger(&system).error("a command was refused, and has stored nothing",
                          {{"entity", entity_.settings().id}, {"reason", detail_of(refusal)}});
  }
}

bool entity_messages::has_level() const {
  const storage_host* const storage = entity_.shard_storage();
  return storage == nullptr || storage->wakes().require_level();
}

bool entity_messages::needs_ticket() const noexcept {
  return state_.list == 0 && std::ranges::any_of(state_.unwritten, [](const messages_record& each) {
           return !each.deliveries.empty();
         });
}

wall_ms entity_messages::unannounced_time() const noexcept {
  wall_ms due = never_due;
  for (const messages_record& record : state_.unwritten) {
    for (const stored_reminder& each : record.reminders) {
      due = each.fires_at() < state_.announced ? std::min(due, each.fires_at()) : due;
    }
  }
  if (state_.erases) {
    return now();
  }
  return needs_ticket() ? std::min(due, now() + retry_pause_min) : due;
}

bool entity_messages::needs_preparation() const {
  return !state_.unwritten.empty() &&
         (!has_level() || (list_ != nullptr && unannounced_time() != never_due));
}

task<wake_grant> entity_messages::prepare() {
  for (duration waited; !has_level(); waited = waited + level_pause) {
    if (waited >= level_timeout) {
      co_return refusal<wake_grant>(
          {errc::unavailable, "the cluster has not agreed on the use of casty 0.4"});
    }
    auto pause = sleeping(self_, level_pause);
    co_await pause;
  }
  const wall_ms made_at = std::max(now(), latest_interval_start(state_.unwritten));
  const wall_ms due = list_ == nullptr ? never_due : unannounced_time();
  if (due == never_due) {
    co_return wake_grant();
  }
  const bool has_deliveries = needs_ticket();
  auto announcing = ask_journal<wake_grant>(self_, [&](reply_to<wake_grant> done) {
    list_->announce(self_of(self_), {due, has_deliveries, std::move(done), made_at});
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
  const bool stays_blank = is_blank() && std::ranges::all_of(events, request_records::is_record);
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
  state_.blank_until = stays_blank ? entity_.sequence_ + events.size() : 0;
  if (list_ == nullptr) {
    set_own_timer(now() + retry_pause_min);  // a write that fails may have set a reminder
  }
}

void entity_messages::committed() {
  run_actions();
  if (std::exchange(state_.erases, false)) {
    apply_erasure(entity_.sequence_);
  }
  if (list_ == nullptr) {
    set_own_timer(next_work());
  }
  send_deliveries();
}

// A message may be old because its cluster was down. Its first attempts fail easily, while nodes
// start and shards move, so only the failures under this owner lengthen the pause.
wall_ms entity_messages::earliest_failure() const noexcept {
  return list_ == nullptr ? 0 : list_->owned_since();
}

void entity_messages::send_deliveries() {
  if (list_ != nullptr && !state_.records.deliveries().empty()) {
    for (const stored_delivery* const each :
         state_.records.take_attempts(now(), earliest_failure())) {
      if (each->message.trace_bytes() != 0 && now() - each->added_at > traced_lateness_max) {
        stored_delivery late = *each;
        drop_trace(late.message);
        list_->send(self_of(self_), late);
      } else {
        list_->send(self_of(self_), *each);
      }
    }
  }
}

bool entity_messages::can_finish_erasure() const noexcept {
  return state_.records.erased_at() != 0 && !state_.records.needs_erased_events();
}

wall_ms entity_messages::next_work() const noexcept {
  const wall_ms due = std::min(state_.records.earliest_reminder(),
                               list_ == nullptr ? never_due : state_.records.next_attempt());
  return can_finish_erasure() ? std::min(due, now() + (entity_.is_frozen() ? retry_pause_min : 0))
                              : due;
}

// An earlier timer stays. Otherwise each write of a busy actor would cancel an expired one.
void entity_messages::set_own_timer(wall_ms due) {
  if (due == never_due) {
    (void)cancel_timer(self_, own_timer_key);
    return;
  }
  const duration delay = std::max(duration::milliseconds(due) - wall_time_of(entity_), duration());
  const duration deadline = system_of(self_)->now() + delay;
  if (has_timer(self_, own_timer_key) && timer_expires_at_ <= deadline) {
    return;
  }
  timer_expires_at_ = deadline;
  const actor_handle self = self_of(self_);
  set_timer(self_, {own_timer_key, self, seal_call(self, entity_.commands().handlers.size(), {}),
                    nullptr, delay});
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
  state_.blank_until = is_blank() ? entity_.sequence_ + others + events.size() : 0;
  return events;
}

}  // namespace casty::detail
