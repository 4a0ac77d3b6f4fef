#include "persistence/entities/call_notes.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "persistence/entities/call_offer.hpp"
#include "persistence/entities/call_runner.hpp"
#include "persistence/entities/outside_calls.hpp"
#include "persistence/messages/noted_attempt.hpp"

namespace casty::detail {

namespace {

constexpr std::size_t large_call_bytes = 4096;

attempt_note note_of_call(const entity_messages& messages, const stored_reminder& call) {
  const auto& notes = messages.records().notes();
  const auto found = notes.find(note_key_of_reminder(call.key));
  attempt_note note = found == notes.end() ? attempt_note() : found->second;
  if (std::exchange(note.due, call.due) != call.due) {
    note.held_until = 0;
  }
  return note;
}

// A note that says nothing is removed.
void stage_note_of_call(entity_messages& messages, const std::string& call_key,
                        const attempt_note& note) {
  std::string key = note_key_of_reminder(call_key);
  if (note.process != 0 || note.crashes != 0 || note.held_until != 0) {
    messages.stage(as_reminder(std::move(key), note));
  } else if (messages.records().notes().contains(key)) {
    messages.stage(messages_record{.ended_reminders = {std::move(key)}});
  }
}

task<errc> note_beginning(entity_state& state, command_batch& batch, const attempt_task& attempt,
                          const stored_reminder& open) {
  entity_messages& messages = state.messages();
  // The late report of a former owner would take the note of a living process for a crash.
  const wake_host* const shard = messages.waker().shard();
  if (shard == nullptr || shard->process() != attempt.process) {
    co_return errc::conflict;
  }
  std::optional<outside_call> call;
  try {
    call.emplace(state.entity(), open);
  } catch (const error& unreadable) {  // the next firing reports it
    co_return unreadable.code();
  }
  if (messages.records().is_held(open)) {
    co_return errc::conflict;
  }
  attempt_note note = note_of_call(messages, open);
  note.message = call->stored().call.name;
  // After an orderly move, the former owner may be alive although its claim has not arrived yet.
  // The limit soon ends the attempts anyway, so only a suspect's note counts as a crash then.
  const bool may_still_run =
      note.crashes == 0 && call->stored().deadline <= messages.waker().now() + hand_off_time;
  if (note.process != 0 && note.process != attempt.process && !may_still_run) {
    auto counting =
        count_crash(state, batch, note_key_of_reminder(open.key), note, call->last_reply_at());
    const bool is_held = co_await counting;
    if (is_held) {
      co_return errc::conflict;
    }
  }
  const bool may_begin = note.crashes == 0 || attempt.step == attempt_step::begins_alone;
  note.process = may_begin ? attempt.process : 0;
  stage_note_of_call(messages, open.key, note);
  co_await batch.write_messages();
  co_return may_begin ? errc{} : errc::would_block;
}

task<errc> note_end(entity_state& state, command_batch& batch, const attempt_task& attempt,
                    const stored_reminder& open) {
  attempt_note note = note_of_call(state.messages(), open);
  if (note.process != 0 && note.process == attempt.process) {
    note.process = 0;
    note.crashes = attempt.step == attempt_step::ended ? 0 : note.crashes;
    stage_note_of_call(state.messages(), open.key, note);
    co_await batch.write_messages();
  }
  co_return errc{};
}

}  // namespace

// A reminder can only be stored as a whole, so the next time of a large call goes into its note.
void stage_next_time(entity_messages& messages, stored_reminder call, wall_ms due) {
  const std::string key = call.key;
  attempt_note note = note_of_call(messages, call);
  if (bytes_of(call) > large_call_bytes && call.retry_at == 0 && !note.proves_poison()) {
    note.held_until = due;
  } else {
    note.due = due;
    note.held_until = 0;
    messages.stage(stored_reminder{key, std::move(call.message), due});
  }
  stage_note_of_call(messages, key, note);
}

task<behavior_base> take_attempt_step(entity_state& state, command_batch& batch,
                                      const open_task& posted) {
  const auto& attempt = std::get<attempt_task>(posted.content);
  errc verdict = errc::conflict;
  if (attempt.step == attempt_step::continues) {  // this must work while the storage is down
    notify_runners(state.entity(), {attempt.reminder_key, call_news::runs_elsewhere});
    verdict = {};
  } else {
    co_await batch.make_current();
    const auto& reminders = state.messages().records().reminders();
    const auto open = reminders.find(attempt.reminder_key);
    if (open != reminders.end() && is_open_call(open->second)) {
      const bool begins =
          attempt.step == attempt_step::begins || attempt.step == attempt_step::begins_alone;
      auto noting = (begins ? note_beginning : note_end)(state, batch, attempt, open->second);
      verdict = co_await noting;
    }
  }
  posted.reply_to.tell({verdict});
  co_return behavior_base(outcome::same);
}

}  // namespace casty::detail
