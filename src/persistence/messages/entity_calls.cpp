#include "persistence/messages/entity_calls.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "casty/persistence/event_sourcing.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/messages/stored_trace.hpp"
#include "runtime/actor/spans.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

constexpr std::size_t fired_at_once_max = 64;  // then the mailbox has its turn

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

// One call, while the entity handles it.
class served_call {
 public:
  served_call(entity_state& state, command_batch& batch)
      : state_(&state), batch_(&batch), messages_(&state.messages()) {}

  [[nodiscard]] task<void> wake_up(const open_call* call);
  [[nodiscard]] task<void> receive(const open_call& call);
  [[nodiscard]] task<void> confirm(const open_call& call);
  [[nodiscard]] task<void> erase(const open_call& call);
  /// The behavior that the last handler has returned.
  [[nodiscard]] behavior_base take_next() noexcept { return std::move(next_); }

 private:
  [[nodiscard]] cell* actor() const noexcept { return state_->log().actor(); }
  [[nodiscard]] const message_records& records() const noexcept { return messages_->records(); }
  [[nodiscard]] entity_waker& waker() const noexcept { return messages_->waker(); }
  void report_poison(const stored_message& message, const std::string& reason, bool is_new) const;
  [[nodiscard]] task<journal_status> handle(message_readers readers, const stored_message& message,
                                            command_draft& draft);
  [[nodiscard]] task<void> fire(message_readers readers, stored_reminder reminder);

  entity_state* state_;
  command_batch* batch_;
  entity_messages* messages_;
  behavior_base next_{outcome::same};
};

// The sender's node logs each new poison delivery.
void served_call::report_poison(const stored_message& message, const std::string& reason,
                                bool is_new) const {
  system_services& system = *system_of(actor());
  const stored_message_failed failed{state_->log().id(), message.name, reason};
  if (system.measures.poison_log.allows(system.now().count()) || is_new) {
    logger(&system).error(
        "a stored message cannot be handled; it stays, and is tried again",
        {{"entity", failed.entity}, {"message", failed.message}, {"reason", failed.reason}});
  }
  event_stream(&system).publish(failed);
}

// Returns the failure of a poison message. Only a failure of the journal is one of the actor.
task<journal_status> served_call::handle(message_readers readers, const stored_message& message,
                                         command_draft& draft) {
  if (message.trace_bytes() != 0) [[unlikely]] {
    begin_stored_span(actor(), message);
  }
  command_batch::stored_command stored{&draft};
  std::optional<decoded_message> decoded;
  try {
    decoded = read_message(readers, message);
  } catch (...) {
    stored.failure = current_failure();
  }
  if (decoded) {
    const stash_refusal refusal(actor());
    auto running = with_frame(batch_->run(
        decoded->message.get(), state_->entity().commands().handlers[decoded->position], &stored));
    next_ = co_await running;
  }
  if (message.trace_bytes() != 0) [[unlikely]] {
    end_inner_span(actor(), stored.failure.detail);
  }
  co_return std::move(stored.failure);
}

// The receipt of a repetition waits, too: its first attempt may be in the open batch.
task<void> served_call::receive(const open_call& call) {
  journal_status status;
  if (waker().may_lose_commits()) {
    status = {errc::bad_argument,
              "the receiver of a delivery needs replication.min_acks of at least 1"};
  } else if (!records().is_repetition(call.content.mark)) {
    command_draft draft = messages_->new_draft();
    draft.add(call.content.mark);
    auto handling = handle(call.readers, call.content.message, draft);
    status = co_await handling;
  }
  if (status.failed()) {
    report_poison(call.content.message, status.detail, false);
    call.reply_to.tell({status.failure, status.detail});
  } else if (batch_->is_open()) {
    messages_->add_action(shared_function<void()>([receipt = call.reply_to] { receipt.tell({}); }));
  } else {
    call.reply_to.tell({});
  }
}

task<void> served_call::confirm(const open_call& call) {
  if (messages_->confirm(call.content.mark.number)) {
    messages_->stage_receipts();
    auto writing = batch_->write_messages();
    co_await writing;
  }
}

// The end of the reminder, or its next time, is a part of the commit of its handler.
task<void> served_call::fire(message_readers readers, stored_reminder reminder) {
  command_draft draft = messages_->new_draft();
  if (reminder.interval == 0) {
    (void)draft.cancel(reminder.key);
  } else {
    const wall_ms missed = std::max<wall_ms>(waker().now() - reminder.due, 0) / reminder.interval;
    draft.set({reminder.key, without_trace(reminder.message),
               reminder.due + ((missed + 1) * reminder.interval), reminder.interval});
  }
  auto handling = handle(readers, reminder.message, draft);
  const journal_status status = co_await handling;
  if (status.failed()) {
    report_poison(reminder.message, status.detail, reminder.retry_at == 0);
    reminder.retry_at =
        time_of_retry(std::max(reminder.due, waker().earliest_failure()), waker().now());
    if (reminder.retry_at - reminder.due > traced_lateness_max) {
      drop_trace(reminder.message);
    }
    messages_->stage(std::move(reminder));
    auto postponing = batch_->write_messages();
    co_await postponing;
  }
}

task<void> served_call::wake_up(const open_call* call) {
  while (messages_->stage_corrections(command_batch::full_bytes)) {
    auto correcting = batch_->write_messages();
    co_await correcting;
  }
  for (std::size_t fired = 0;
       fired < fired_at_once_max && state_->is_current() && !is_last_behavior(next_); ++fired) {
    const auto first = std::ranges::min_element(
        records().reminders(), {}, [](const auto& each) { return each.second.fires_at(); });
    if (first == records().reminders().end() || first->second.fires_at() > waker().now()) {
      break;
    }
    auto firing = fire(call == nullptr ? state_->entity().commands().reminders : call->readers,
                       first->second);
    co_await firing;
  }
  if (is_last_behavior(next_)) {  // all is written, and no failure may cancel the end
    if (call != nullptr && state_->is_current()) {
      call->report_to.tell(messages_->report(call->content.mark.number.list));
    }
    co_return;
  }
  auto writing = batch_->make_current();
  co_await writing;
  // A late write could add work that the report lacks. A later write makes it fail.
  const bool needs_fence = call != nullptr && state_->log().may_have_late_write();
  if (needs_fence || messages_->has_receipts()) {
    messages_->stage_receipts();
    auto storing = batch_->write_messages();
    co_await storing;
  }
  if (records().can_finish_erasure()) {
    auto finishing = batch_->finish_erasure();
    co_await finishing;
  }
  if (call == nullptr) {
    waker().continue_work();
  } else {
    call->report_to.tell(messages_->report(call->content.mark.number.list));
  }
  if (state_->is_snapshot_due()) {
    auto saving = batch_->save_snapshot();
    co_await saving;
  }
}

task<void> served_call::erase(const open_call& call) {
  if (state_->log().sequence() == 0) {
    call.reply_to.tell({});
    waker().erased();
    co_return;
  }
  if (records().erasure_id() != call.content.erasure_id) {
    command_draft draft = messages_->new_draft();
    draft.erase(call.content.erasure_id);
    try {
      waker().check_wake_ups();
      draft.check();
    } catch (const error& refused) {
      call.reply_to.tell({refused.code(), std::string(detail_of(refused))});
      co_return;
    }
    messages_->accept(draft);
    auto writing = batch_->write_messages();
    co_await writing;
  }
  auto finishing = batch_->finish_erasure();
  co_await finishing;
  if (records().erased_at() == 0) {
    call.reply_to.tell({.has_existed = true});
  } else if (records().needs_erased_events()) {
    const stored_delivery& open = records().deliveries().begin()->second;
    call.reply_to.tell(
        {errc::would_block, "its outbox has a message for '" + open.id + "' of " + open.type});
  } else {
    call.reply_to.tell({errc::would_block, "an export is running"});
  }
}

}  // namespace

task<behavior_base> serve_call(entity_state& state, command_batch& batch, const open_call* call) {
  end_request(state.log().actor());
  served_call served(state, batch);
  const call_kind kind = call == nullptr ? call_kind::wake_up : call->content.kind;
  if (kind == call_kind::wake_up) {
    state.messages().waker().work_begins();  // the actor may resume after a failure
  }
  const bool ends_batch = kind == call_kind::wake_up || kind == call_kind::erasure;
  if (!state.is_current() || (ends_batch && batch.is_open())) {
    auto recovering = batch.make_current();
    co_await recovering;
  }
  auto serving = kind == call_kind::wake_up    ? served.wake_up(call)
                 : kind == call_kind::delivery ? served.receive(*call)
                 : kind == call_kind::erasure  ? served.erase(*call)
                                               : served.confirm(*call);
  co_await serving;
  co_return served.take_next();
}

}  // namespace casty::detail
