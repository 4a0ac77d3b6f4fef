// The work of an entity for an `entity_call`: deliveries, wake-ups and erasure.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "casty/persistence/event_sourcing.hpp"
#include "core/check.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/messages/entity_messages.hpp"
#include "persistence/messages/stored_trace.hpp"
#include "persistence/storage_host.hpp"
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

// The sender's node logs each new poison delivery.
void report_poison(system_services& system, const stored_message_failed& failed,
                   bool is_new = false) {
  if (system.measures.poison_log.allows(system.now().count()) || is_new) {
    logger(&system).error(
        "a stored message cannot be handled; it stays, and is tried again",
        {{"entity", failed.entity}, {"message", failed.message}, {"reason", failed.reason}});
  }
  event_stream(&system).publish(failed);
}

// The name has no namespace, as in the spans of other messages.
void begin_stored_span(cell* entity, const stored_message& message) noexcept {
  begin_inner_span(entity, stored_trace_of(message),
                   std::string_view(message.name).substr(message.name.rfind(':') + 1));
}

}  // namespace

task<void> entity_messages::serve(const open_call* call) {
  if (call == nullptr) {
    set_own_timer(now() + retry_pause_min);  // the actor may resume after a failure
  }
  const call_kind kind = call == nullptr ? call_kind::wake_up : call->content.kind;
  const bool ends_batch = kind == call_kind::wake_up || kind == call_kind::erasure;
  if (!entity_.is_current() || (ends_batch && batch().is_open())) {
    auto recovering = make_current();
    co_await recovering;
  }
  if (kind == call_kind::wake_up) {
    auto waking = wake_up(call);
    co_await waking;
  } else if (kind == call_kind::delivery) {
    auto receiving = receive(*call);
    co_await receiving;
  } else if (kind == call_kind::erasure) {
    auto erasing = erase(*call);
    co_await erasing;
  } else if (state_.records.confirm(call->content.mark.number, now())) {
    state_.receipts.push_back(call->content.mark.number.index);
    send_deliveries();
    // An entity that stops before each wake-up would lose this receipt again and again.
    if (state_.receipts.back() <= state_.recovered_index) {
      auto storing = commit_receipts();
      co_await storing;
    }
  }
}

task<void> entity_messages::make_current() {
  auto writing = batch().write(entity_);
  co_await writing;
  if (!entity_.is_current()) {
    auto recovering = entity_.recover();
    co_await recovering;
  }
}

task<void> entity_messages::commit(messages_record record) {
  state_.records.apply(state_.unwritten.emplace_back(std::move(record)));
  return batch().write_messages(entity_);
}

// Returns the failure of a poison message. Only a failure of the journal is one of the actor.
task<journal_status> entity_messages::handle(message_readers readers, const stored_message& message,
                                             command_draft& draft) {
  if (message.trace_bytes() != 0) [[unlikely]] {
    begin_stored_span(self_, message);
  }
  command_batch::stored_command stored{&draft};
  std::optional<decoded_message> decoded;
  try {
    decoded = read_message(readers, message);
  } catch (...) {
    stored.failure = current_failure();
  }
  if (decoded) {
    const stash_refusal refusal(self_);
    auto adding = batch().add(entity_, decoded->message.get(),
                              entity_.commands().handlers[decoded->position], &stored);
    co_await adding;
  }
  if (message.trace_bytes() != 0) [[unlikely]] {
    end_inner_span(self_, stored.failure.detail);
  }
  co_return std::move(stored.failure);
}

// The receipt of a repetition waits, too: its first attempt may be in the open batch.
task<void> entity_messages::receive(const open_call& call) {
  if (list_->may_lose_commits()) {
    const std::string reason =
        "the receiver of a delivery needs replication.min_acks of at least 1";
    report_poison(*system_of(self_), {entity_.settings().id, call.content.message.name, reason});
    call.reply_to.tell({errc::bad_argument, reason});
    co_return;
  }
  if (!state_.records.is_repetition(call.content.mark)) {
    command_draft draft = new_draft();
    draft.add(call.content.mark);
    auto handling = handle(call.readers, call.content.message, draft);
    const journal_status status = co_await handling;
    if (status.failed()) {
      report_poison(*system_of(self_),
                    {entity_.settings().id, call.content.message.name, status.detail});
      call.reply_to.tell({status.failure, status.detail});
      co_return;
    }
  }
  if (batch().is_open()) {
    state_.actions.emplace_back([receipt = call.reply_to] { receipt.tell({}); });
  } else {
    call.reply_to.tell({});
  }
}

// After the clock has jumped back, intervals and retries would last as long as the jump. Corrects
// as many of them as fit into one write. False if there are none.
bool entity_messages::stage_corrections() {
  messages_record record;
  std::size_t bytes = 0;
  const wall_ms time = now();
  for (const auto& [key, each] : state_.records.reminders()) {
    const bool is_ahead = each.interval != 0 && each.due - time > 2 * each.interval;
    if ((is_ahead || each.retry_at - time > retry_pause_max) && bytes < command_batch::full_bytes) {
      bytes += bytes_of(each);
      stored_reminder& moved = record.reminders.emplace_back(each);
      moved.due = is_ahead ? time + each.interval + ((each.due - time) % each.interval) : each.due;
      moved.retry_at = 0;
    }
  }
  if (record.reminders.empty()) {
    return false;
  }
  state_.records.apply(state_.unwritten.emplace_back(std::move(record)));
  return true;
}

// The end of the reminder, or its next time, is a part of the commit of its handler.
task<void> entity_messages::fire(message_readers readers, stored_reminder reminder) {
  command_draft draft = new_draft();
  if (reminder.interval == 0) {
    (void)draft.cancel(reminder.key);
  } else {
    const wall_ms missed = std::max<wall_ms>(now() - reminder.due, 0) / reminder.interval;
    draft.set({reminder.key, without_trace(reminder.message),
               reminder.due + ((missed + 1) * reminder.interval), reminder.interval});
  }
  auto handling = handle(readers, reminder.message, draft);
  const journal_status status = co_await handling;
  if (status.failed()) {
    report_poison(*system_of(self_), {entity_.settings().id, reminder.message.name, status.detail},
                  reminder.retry_at == 0);
    reminder.retry_at = time_of_retry(std::max(reminder.due, earliest_failure()), now());
    if (reminder.retry_at - reminder.due > traced_lateness_max) {
      drop_trace(reminder.message);
    }
    auto postponing = commit({.reminders = std::vector(1, reminder)});
    co_await postponing;
  }
}

task<void> entity_messages::wake_up(const open_call* call) {
  while (stage_corrections()) {
    auto correcting = batch().write_messages(entity_);
    co_await correcting;
  }
  for (std::size_t fired = 0;
       fired < fired_at_once_max && entity_.is_current() && !batch().ends_entity(); ++fired) {
    const auto first = std::ranges::min_element(
        state_.records.reminders(), {}, [](const auto& each) { return each.second.fires_at(); });
    if (first == state_.records.reminders().end() || first->second.fires_at() > now()) {
      break;
    }
    auto firing =
        fire(call == nullptr ? entity_.commands().reminders : call->readers, first->second);
    co_await firing;
  }
  if (batch().ends_entity()) {  // all is written, and no failure may cancel the end
    if (call != nullptr && entity_.is_current()) {
      report(*call);
    }
    co_return;
  }
  if (batch().is_open() || !entity_.is_current()) {
    auto writing = make_current();
    co_await writing;
  }
  // Outside of a stream, a write with an unknown outcome may still arrive, until a later one has.
  const bool needs_fence = call != nullptr && entity_.journal_of_shard_ == nullptr &&
                           entity_.sequence_ == entity_.recovered_sequence_;
  if (needs_fence || !state_.receipts.empty()) {
    auto storing = commit_receipts();
    co_await storing;
  }
  if (can_finish_erasure()) {
    auto finishing = finish_erasure();
    co_await finishing;
  }
  if (call == nullptr) {
    set_own_timer(never_due);
    set_own_timer(next_work());
  } else {
    report(*call);
  }
  if (entity_.is_snapshot_due(entity_.settings().snapshots.events)) {
    auto saving = entity_.save_snapshot();
    co_await saving;
  }
}

// The floor of the list may pass the ticket now, so the next delivery needs a new one.
void entity_messages::report(const open_call& call) {
  CASTY_CHECK(state_.unwritten.empty() && state_.receipts.empty(), "a report is about stored work");
  send_deliveries();
  const message_records& records = state_.records;
  state_.list = 0;
  state_.announced = records.earliest_reminder();
  const auto poison = std::ranges::count_if(
      records.reminders(), [](const auto& each) { return each.second.retry_at != 0; });
  call.report_to.tell({next_work(), records.oldest_ticket(call.content.mark.number.list),
                       static_cast<std::uint32_t>(records.deliveries().size()),
                       static_cast<std::uint32_t>(poison)});
}

task<void> entity_messages::erase(const open_call& call) {
  if (entity_.sequence_ == 0) {
    call.reply_to.tell({});
    list_->erased(self_of(self_));
    co_return;
  }
  if (state_.records.erasure_id() != call.content.erasure_id) {
    command_draft draft = new_draft();
    draft.erase(call.content.erasure_id);
    try {
      draft.check_wake_ups();
      draft.check();
    } catch (const error& refused) {
      call.reply_to.tell({refused.code(), std::string(detail_of(refused))});
      co_return;
    }
    accept(draft);
    auto writing = batch().write_messages(entity_);
    co_await writing;
  }
  auto finishing = finish_erasure();
  co_await finishing;
  if (state_.records.erased_at() == 0) {
    call.reply_to.tell({.has_existed = true});
  } else if (state_.records.needs_erased_events()) {
    const stored_delivery& open = state_.records.deliveries().begin()->second;
    call.reply_to.tell(
        {errc::would_block, "its outbox has a message for '" + open.id + "' of " + open.type});
  } else {
    call.reply_to.tell({errc::would_block, "an export is running"});
  }
}

// Each step can be repeated, and does no harm if it arrives late. Deleting all snapshots could hit
// those of the next life, so a snapshot without a state replaces the earlier ones.
task<void> entity_messages::finish_erasure() {
  constexpr std::string_view activity = "erasing the entity";
  const std::uint64_t erased_at = state_.records.erased_at();
  const std::string& id = entity_.settings().id;
  if (!can_finish_erasure() || entity_.is_frozen()) {
    co_return;
  }
  auto storing = entity_.store_records_again();
  journal_status stored = co_await storing;
  entity_.check_reply(std::move(stored), activity);
  for (int step = 0; step < 2; ++step) {
    if (entity_.is_frozen()) {
      co_return;
    }
    auto deleting = ask_journal<journal_status>(self_, [&](reply_to<journal_status> done) {
      if (step == 0) {
        entity_.store()->save_snapshot(id, {erased_at, erased_event()}, 1, std::move(done));
      } else {
        entity_.store()->delete_to(id, erased_at - 1, std::move(done));
      }
    });
    result<journal_status> deleted = co_await deleting;
    entity_.check_reply(std::move(deleted), activity);
  }
  auto ending = commit({.ends_erasure = true});
  co_await ending;
  if (list_ != nullptr && is_blank()) {
    list_->erased(self_of(self_));
  }
}

}  // namespace casty::detail
