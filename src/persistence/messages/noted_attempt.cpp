#include "persistence/messages/noted_attempt.hpp"

#include <algorithm>
#include <cstdint>

#include "casty/persistence/events.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

constexpr wall_ms first_hold = 3'600'000;
constexpr std::uint32_t hold_doublings_max = 8;
constexpr duration suspect_turn_max = duration::seconds(30);

}  // namespace

bool predates_failure(const entity_messages& messages, wall_ms due) noexcept {
  const wake_host* const shard = messages.waker().shard();
  return shard != nullptr && shard->follows_failure() && due <= shard->owned_since();
}

bool noted_attempt::may_be_needed(const entity_messages& messages, wall_ms due) noexcept {
  return predates_failure(messages, due) ||
         (!messages.records().notes().empty() && messages.waker().shard() != nullptr);
}

task<bool> noted_attempt::begin(wall_ms due) {
  const entity_messages& messages = state_->messages();
  const auto found = messages.records().notes().find(key_);
  if (found != messages.records().notes().end() && found->second.due == note_.due &&
      found->second.number == note_.number) {
    note_ = found->second;
  } else if (!predates_failure(messages, due)) {
    co_return true;
  }
  if (note_.held_until > messages.waker().now()) {
    co_return false;
  }
  // A note of this process has survived a failed write, and no crash.
  const std::uint64_t process = messages.waker().shard()->process();
  if (note_.process != 0 && note_.process != process) {
    auto counting = count_crash(*state_, *batch_, key_, note_, never_due);
    const bool is_held = co_await counting;
    if (is_held) {
      co_return false;
    }
  }
  if (note_.crashes != 0) {
    co_await wait_for_turn();
  }
  if (std::exchange(note_.process, process) != process) {
    note_.held_until = 0;
    co_await store_note();
  }
  co_return true;
}

task<void> noted_attempt::end(bool has_failed) {
  entity_messages& messages = state_->messages();
  if (has_failed && messages.records().notes().contains(key_)) {
    messages.stage(messages_record{.ended_reminders = {key_}});
    return batch_->write_messages();
  }
  return batch_->write();
}

task<void> noted_attempt::store_note() {
  state_->messages().stage(as_reminder(key_, note_));
  return batch_->write_messages();
}

task<bool> count_crash(entity_state& state, command_batch& batch, std::string key,
                       attempt_note& note, wall_ms latest_end) {
  entity_messages& messages = state.messages();
  const std::string item = key.substr(note_prefix.size());  // as `casty entity --work` names it
  note.process = 0;
  ++note.crashes;
  if (!note.proves_poison()) {
    messages.write_log(log_level::warning,
                       "a process has ended during a stored message, which now runs alone",
                       {{"entity", state.log().id()}, {"item", item}, {"message", note.message}});
    co_return false;
  }
  const wall_ms span = first_hold << std::min(note.crashes - 2, hold_doublings_max);
  note.held_until = std::min(messages.waker().now() + span, latest_end);
  messages.stage(as_reminder(key, note));
  co_await batch.write_messages();
  messages.waker().shard()->count_hold();
  messages.write_log(
      log_level::error,
      "a stored message is poison: processes have ended during it, so it is held; see casty entity "
      "--work",
      {{"entity", state.log().id()},
       {"item", item},
       {"message", note.message},
       {"hours", span / first_hold}});
  event_stream(system_of(state.log().actor()))
      .publish(stored_message_failed{state.log().id(), note.message,
                                     "processes have ended during it, so it is held"});
  co_return true;
}

// A future keeps the place, so that it also ends while the handler blocks its thread.
task<void> noted_attempt::wait_for_turn() {
  cell* const actor = state_->log().actor();
  place_wait queuing(actor, system_of(actor)->suspect_turns, 0);
  (void)co_await queuing;
  ask_state* const block = open_ask_for<bool>(system_of(actor));
  turn_ = reply_access::make<bool>(block);
  ask_access::make<future<bool>>(block)
      .within(suspect_turn_max)
      .then([place = queuing.take()](const result<bool>& /*ended*/) {});
}

}  // namespace casty::detail
