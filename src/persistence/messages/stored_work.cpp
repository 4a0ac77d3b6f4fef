#include "persistence/messages/stored_work.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "casty/persistence/detail/lost_fields_log.hpp"
#include "casty/persistence/event_sourcing.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/entities/outside_calls.hpp"
#include "persistence/messages/noted_attempt.hpp"
#include "persistence/messages/stored_trace.hpp"
#include "runtime/actor/spans.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/limited_log.hpp"

namespace casty::detail {

namespace {

// A delivery that was stored without its time counts as old for so long after a failure.
constexpr wall_ms care_for_unknown_age = 60'000;

class stash_refusal {
 public:
  explicit stash_refusal(cell* actor) noexcept : actor_(actor) { refuse_stashing(actor_, true); }
  stash_refusal(const stash_refusal&) = delete;
  stash_refusal& operator=(const stash_refusal&) = delete;
  ~stash_refusal() { refuse_stashing(actor_, false); }

 private:
  cell* actor_;
};

// The name has no namespace, as in the spans of other messages.
void begin_stored_span(cell* entity, const stored_message& message) noexcept {
  begin_inner_span(entity, stored_trace_of(message),
                   std::string_view(message.name).substr(message.name.rfind(':') + 1));
}

class work_turn {
 public:
  work_turn(entity_state& state, command_batch& batch, work_queue& queue)
      : state_(&state), batch_(&batch), queue_(&queue), messages_(&state.messages()) {}

  [[nodiscard]] task<behavior_base> run();

 private:
  [[nodiscard]] cell* actor() const noexcept { return state_->log().actor(); }
  [[nodiscard]] const message_records& records() const noexcept { return messages_->records(); }
  [[nodiscard]] entity_waker& waker() const noexcept { return messages_->waker(); }
  [[nodiscard]] bool is_closing() const noexcept {
    return waker().shard() != nullptr && waker().shard()->is_closing();
  }
  [[nodiscard]] wall_ms added_at(const delivery_task& delivery) const noexcept;
  /// Null if no reminder is due by that time.
  [[nodiscard]] const stored_reminder* first_reminder(wall_ms due) const;
  void report_poison(const stored_message& message, const std::string& item,
                     const std::string& reason, bool is_new) const;
  void report_lost_fields(const stored_message& message, std::string_view lost) const;
  [[nodiscard]] task<journal_status> handle(message_readers readers, const stored_message& message,
                                            command_draft& draft);
  [[nodiscard]] task<void> receive(const open_task& posted);
  [[nodiscard]] task<void> continue_wake_up(work_queue::wake_up& open);
  [[nodiscard]] task<void> fire(message_readers readers, stored_reminder reminder);
  [[nodiscard]] task<void> postpone(stored_reminder reminder, const std::string& reason);
  [[nodiscard]] task<void> continue_call(stored_reminder reminder);
  [[nodiscard]] task<void> take_outcome(const open_task& posted);
  [[nodiscard]] task<journal_status> apply_outcome(message_readers readers,
                                                   stored_reminder outcome);
  void confirm(const open_task& posted, const call_result& receipt) const;
  [[nodiscard]] task<void> end_wake_up(const work_queue::wake_up& open);
  void report(const work_queue::wake_up& open) const;

  entity_state* state_;
  command_batch* batch_;
  work_queue* queue_;
  entity_messages* messages_;
  behavior_base next_{outcome::same};
};

// The sender's node logs each new poison delivery.
void work_turn::report_poison(const stored_message& message, const std::string& item,
                              const std::string& reason, bool is_new) const {
  system_services& system = *system_of(actor());
  const stored_message_failed failed{state_->log().id(), message.name, reason};
  system.measures.stuck_work.note({failed.entity, item}, reason);
  log_limit none;
  if (is_new) {
    (void)system.measures.poison_log.allows(system.now().count());
  }
  log_limited(system, is_new ? none : system.measures.poison_log, log_level::error,
              "a stored message cannot be handled; it stays, and is tried again",
              {{"entity", failed.entity},
               {"item", item},
               {"message", failed.message},
               {"reason", failed.reason}},
              shown_path_of(system, handle_of(actor())));
  event_stream(&system).publish(failed);
}

// Once for each type, because a reminder may repeat. The address of the whole label is the key of
// another warning.
void work_turn::report_lost_fields(const stored_message& message, std::string_view lost) const {
  system_services& system = *system_of(actor());
  const void* const key = &stored_type(message.label()).label().description;
  const auto is_first = [key](std::set<const void*>& logged) { return logged.insert(key).second; };
  if (system.measures.newer_types.change(is_first)) {
    warn_of_lost_fields(logger(&system), state_->log().id(), message.name, lost);
  }
}

// Returns the failure of a poison message. Only a failure of the journal is one of the actor.
task<journal_status> work_turn::handle(message_readers readers, const stored_message& message,
                                       command_draft& draft) {
  if (message.trace_bytes() != 0) [[unlikely]] {
    begin_stored_span(actor(), message);
  }
  command_batch::stored_command stored{&draft};
  std::optional<decoded_message> decoded;
  try {
    const wire::detail::lost_fields_watch watch;
    decoded = read_message(readers, message);
    if (!watch.found().empty()) [[unlikely]] {
      report_lost_fields(message, watch.found());
    }
  } catch (...) {
    stored.failure = current_failure();
  }
  if (decoded) {
    const stash_refusal refusal(actor());
    auto running = with_frame(batch_->run(
        decoded->message.get(), state_->entity().commands().handlers[decoded->position], &stored));
    next_ = co_await running;
    batch_->keep_message(std::move(decoded->message));
  }
  if (message.trace_bytes() != 0) [[unlikely]] {
    end_inner_span(actor(), stored.failure.detail);
  }
  co_return std::move(stored.failure);
}

wall_ms work_turn::added_at(const delivery_task& delivery) const noexcept {
  return delivery.added_at != 0 ? delivery.added_at : waker().now() - care_for_unknown_age;
}

// The receipt of a repetition waits, too: its first attempt may be in the open batch.
task<void> work_turn::receive(const open_task& posted) {
  const auto& delivery = std::get<delivery_task>(posted.content);
  journal_status status;
  if (waker().may_lose_commits()) {
    status = {errc::bad_argument,
              "the receiver of a delivery needs replication.min_acks of at least 1"};
  } else if (!records().is_repetition(delivery.mark)) {
    std::optional<noted_attempt> noted;
    if (noted_attempt::may_be_needed(*messages_, added_at(delivery))) {
      noted.emplace(*state_, *batch_, note_key_of_sender(delivery.mark.sender),
                    attempt_note{.number = delivery.mark.number, .message = delivery.message.name});
      auto noting = noted->begin(added_at(delivery));
      const bool may_run = co_await noting;
      if (!may_run) {
        posted.reply_to.tell({errc::unavailable, "processes have ended during it, so it is held"});
        co_return;
      }
    }
    command_draft draft = messages_->new_draft();
    draft.add(delivery.mark);
    status = co_await handle(posted.readers, delivery.message, draft);
    if (noted) {
      auto ending = noted->end(status.failed());
      co_await ending;
    }
  }
  if (status.failed()) {
    report_poison(delivery.message, "from " + delivery.mark.sender, status.detail, false);
  }
  confirm(posted, {status.failure, status.detail});
}

void work_turn::confirm(const open_task& posted, const call_result& receipt) const {
  if (receipt.failure == errc{} && batch_->is_open()) {
    messages_->add_action(shared_function<void()>(
        [to = posted.reply_to, receipt] { to.tell(call_result(receipt)); }));
  } else {
    posted.reply_to.tell(call_result(receipt));
  }
}

// The end of the reminder, or its next time, is a part of the commit of its handler.
task<void> work_turn::fire(message_readers readers, stored_reminder reminder) {
  std::optional<noted_attempt> noted;
  if (noted_attempt::may_be_needed(*messages_, reminder.fires_at())) {
    noted.emplace(*state_, *batch_, note_key_of_reminder(reminder.key),
                  attempt_note{.due = reminder.due, .message = reminder.message.name});
    auto noting = noted->begin(reminder.fires_at());
    const bool may_run = co_await noting;
    if (!may_run) {
      co_return;
    }
  }
  if (waker().shard() != nullptr) {
    waker().shard()->fires(self_of(actor()));
  }
  command_draft draft = messages_->new_draft();
  if (reminder.interval == 0) {
    (void)draft.cancel(reminder.key);
  } else {
    const wall_ms missed = std::max<wall_ms>(waker().now() - reminder.due, 0) / reminder.interval;
    draft.set({reminder.key, without_trace(reminder.message),
               reminder.due + ((missed + 1) * reminder.interval), reminder.interval});
  }
  const journal_status status = co_await handle(readers, reminder.message, draft);
  if (status.failed()) {
    co_await postpone(std::move(reminder), status.detail);
  }
  if (noted) {
    auto ending = noted->end(status.failed());
    co_await ending;
  }
}

task<void> work_turn::postpone(stored_reminder reminder, const std::string& reason) {
  report_poison(reminder.message, item_of_reminder(reminder.key), reason, reminder.retry_at == 0);
  reminder.retry_at =
      time_of_retry(std::max(reminder.due, waker().earliest_failure()), waker().now());
  if (reminder.retry_at - reminder.due > traced_lateness_max) {
    drop_trace(reminder.message);
  }
  messages_->stage(std::move(reminder));
  return batch_->write_messages();
}

task<void> work_turn::continue_call(stored_reminder reminder) {
  try {
    offer_again(*state_, reminder);
  } catch (...) {
    return postpone(std::move(reminder), current_failure().detail);
  }
  return batch_->write_messages();
}

// An outcome counts only while its call is open. Its runner repeats it until it is confirmed.
task<void> work_turn::take_outcome(const open_task& posted) {
  const auto& ended = std::get<outcome_task>(posted.content);
  const auto found = records().reminders().find(ended.reminder_key);
  journal_status status;
  const bool is_open = found != records().reminders().end() && is_open_call(found->second);
  if (is_open) {
    const stored_reminder outcome{found->first, ended.message, call_in(found->second).began};
    auto applying = apply_outcome(
        posted.readers.empty() ? state_->entity().commands().reminders : posted.readers, outcome);
    status = co_await applying;
  }
  confirm(posted, {status.failure, status.detail, is_open});
}

// The outcome runs like a reminder. It is stored only if its handler fails, or may end the process.
// One that is too large for that stays with its runner, and the result is its handler's failure.
task<journal_status> work_turn::apply_outcome(message_readers readers, stored_reminder outcome) {
  if (state_->log().check_size({}, bytes_of(outcome) + command_batch::full_bytes).failed()) {
    command_draft draft = messages_->new_draft();
    (void)draft.cancel(outcome.key);
    const journal_status status = co_await handle(readers, outcome.message, draft);
    if (status.failed()) {
      report_poison(outcome.message, item_of_reminder(outcome.key), status.detail, false);
    }
    co_return status;
  }
  if (predates_failure(*messages_, outcome.due)) {
    messages_->stage(outcome);
    co_await batch_->write_messages();
  }
  co_await fire(readers, std::move(outcome));
  co_return journal_status();
}

const stored_reminder* work_turn::first_reminder(wall_ms due) const {
  const stored_reminder* const first = records().first_reminder();
  const wall_ms limit = std::min(due, waker().now());  // the clock may jump
  const bool is_due = first != nullptr && records().fires_at(*first) <= limit;
  return is_due && !waker().is_paused() ? first : nullptr;
}

// A reminder that is as slow as its interval is always due, so later ones need another wake-up.
task<void> work_turn::continue_wake_up(work_queue::wake_up& open) {
  const wall_ms began_at = open.began_at.value_or(waker().now());
  if (!std::exchange(open.began_at, began_at)) {
    co_await batch_->write();
    while (messages_->stage_corrections(command_batch::full_bytes)) {
      co_await batch_->write_messages();
    }
  }
  if (const stored_reminder* const first = first_reminder(began_at)) {
    const message_readers readers =
        open.tasks.empty() ? state_->entity().commands().reminders : open.tasks.front()->readers;
    auto firing = is_open_call(*first) ? continue_call(*first) : fire(readers, *first);
    co_await firing;
  }
  if (is_last_behavior(next_)) {  // all is written, and no failure may cancel the end
    if (state_->is_current()) {
      report(open);
    }
  } else if (first_reminder(began_at) == nullptr) {
    auto ending = end_wake_up(open);
    co_await ending;
    queue_->end_wake_up();
  }
}

task<void> work_turn::end_wake_up(const work_queue::wake_up& open) {
  co_await batch_->make_current();
  // A late write could add work that the report lacks. A later write makes it fail.
  const bool needs_fence = !open.tasks.empty() && state_->log().may_have_late_write();
  if (needs_fence || messages_->has_receipts()) {
    messages_->stage_receipts();
    co_await batch_->write_messages();
  }
  if (records().can_finish_erasure()) {
    co_await batch_->finish_erasure();
  }
  if (open.tasks.empty()) {
    waker().continue_work();
  }
  report(open);
  if (state_->is_snapshot_due()) {
    co_await batch_->save_snapshot();
  }
}

void work_turn::report(const work_queue::wake_up& open) const {
  for (const work_queue::task_ptr& each : open.tasks) {
    each->report_to.tell(messages_->report(std::get<wake_up_task>(each->content).list_id));
  }
}

// The next owner of a closing shard finds the work.
task<behavior_base> work_turn::run() {
  while (queue_->continues() && !is_last_behavior(next_) && !is_closing()) {
    if (!state_->is_current()) {
      co_await batch_->make_current();
    }
    const work_queue::task_ptr delivery = queue_->begin_step();
    auto working = delivery == nullptr            ? continue_wake_up(*queue_->open_wake_up())
                   : delivery->is<outcome_task>() ? take_outcome(*delivery)
                                                  : receive(*delivery);
    co_await working;
  }
  if (batch_->is_open()) {
    co_await batch_->write();
  }
  if (is_last_behavior(next_) || is_closing()) {
    queue_->end_wake_up();  // it may have its report
    queue_->fail_all();
  }
  queue_->end_turn();
  co_return std::move(next_);
}

}  // namespace

task<behavior_base> run_turn_of_work(entity_state& state, command_batch& batch, work_queue& queue) {
  work_turn turn(state, batch, queue);
  try {
    co_return co_await turn.run();
  } catch (...) {
    queue.fail_all();  // the actor may resume
    throw;
  }
}

}  // namespace casty::detail
