#include "persistence/entities/outside_calls.hpp"

#include <algorithm>
#include <array>
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <utility>

#include "casty/persistence/calls.hpp"
#include "casty/persistence/command_context.hpp"
#include "persistence/entities/call_runner.hpp"
#include "persistence/messages/noted_attempt.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// The jitter takes up to a fifth.
constexpr wall_ms call_pause_min = 2500;
constexpr wall_ms call_pause_max = 300'000;
constexpr wall_ms offer_margin = 5000;  // for a wake-up that is late
constexpr duration turn_of_suspect_call = duration::seconds(1);

// The platform's generator has a state of 64 bits, so two processes could share a stretch of it.
std::string new_call_key(system_services& system, const std::string& entity, wall_ms now) {
  const std::uint64_t high = system.platform.random->next();
  const std::uint64_t low = system.platform.random->next() ^
                            (wire::fingerprint_of_text(entity) + static_cast<std::uint64_t>(now));
  std::array<char, 33> digits = {};
  (void)std::snprintf(digits.data(), digits.size(), "%016" PRIx64 "%016" PRIx64, high, low);
  return digits.data();
}

}  // namespace

outside_call::outside_call(const entity_base& entity, std::string reminder_key, stored_call stored)
    : instance_(entity.instance()),
      reminder_key_(std::move(reminder_key)),
      stored_(std::move(stored)) {
  const std::size_t count = instance_ == nullptr ? 0 : instance_->kind->runners.size();
  while (position_ < count && !own_performer().performs(stored_.call.name)) {
    ++position_;
  }
  if (position_ == count) {
    throw error(errc::unknown_type, "the entity has no performer for " + stored_.call.name);
  }
}

const performer& outside_call::own_performer() const noexcept {
  return *instance_->kind->code->performers[position_];
}

wall_ms outside_call::last_reply_at() const noexcept {
  const wall_ms timeout = whole_ms(own_performer().options.timeout);
  return std::min(stored_.deadline, never_due - timeout) + timeout;
}

std::optional<stored_reminder> outside_call::unanswered_at(wall_ms now) const {
  if (now < last_reply_at()) {
    return std::nullopt;
  }
  const std::string key = reminder_key_.substr(call_prefix.size());
  return stored_reminder{reminder_key_, own_performer().unanswered_of(stored_.call, key),
                         stored_.began};
}

wall_ms outside_call::offer(command_draft& draft, system_services& system, bool is_short) const {
  const wall_ms now = draft.waker().now();
  const wall_ms left = stored_.deadline - now;
  wall_ms due = last_reply_at();
  if (left > 0) {
    wall_ms pause = std::clamp(is_short ? 0 : now - stored_.began, call_pause_min, call_pause_max);
    pause -= static_cast<wall_ms>(system.platform.random->next() %
                                  static_cast<std::uint64_t>(pause / 5));
    due = pause < left ? now + pause : due;
    const call_offer offered{reminder_key_, instance_->id, stored_.call, stored_.began,
                             std::min(now + pause + offer_margin, stored_.deadline)};
    const actor_handle runner = instance_->kind->runners[position_];
    add_after_commit(draft,
                     shared_function<void()>([runner, offered] { offer_call(runner, offered); }));
  }
  draft.set({reminder_key_, store_message(stored_), due});
  return due;
}

// After a failure of the shard's owner, a note outlasts the attempt: see `noted_attempt`. The next
// firing of the same process removes it.
task<void> offer_again(outside_call call, wall_ms due, entity_state& state, command_batch& batch) {
  entity_messages& messages = state.messages();
  noted_attempt noted(state, batch, note_key_of_reminder(call.reminder_key()),
                      attempt_note{.due = due, .message = call.stored().call.name});
  if (noted_attempt::may_be_needed(messages, due)) {
    const bool may_run = co_await noted.begin(due);
    if (!may_run) {
      co_return;
    }
  }
  command_draft draft = messages.new_draft();
  const wall_ms next_due = call.offer(draft, *system_of(state.log().actor()), noted.is_new());
  messages.accept(draft);
  if (noted.is_new()) {
    noted.keep_for(next_due);
  }
  co_await batch.write_messages();
  if (noted.is_new() && noted.is_suspect()) {
    auto running_alone = sleeping(state.log().actor(), turn_of_suspect_call);
    co_await running_alone;
  }
}

std::string begin_call(entity_base& entity, stored_message&& call,
                       std::optional<duration> time_limit) {
  if (time_limit && *time_limit <= duration()) {
    throw error(errc::bad_argument, "the time limit of a call must be positive");
  }
  command_draft& draft = draft_of(entity);
  draft.waker().check_wake_ups();
  system_services& system = *system_of(actor_of(entity));
  const wall_ms now = draft.waker().now();
  const wall_ms deadline =
      time_limit ? now + std::max<wall_ms>(whole_ms(*time_limit), 1) : never_due;
  std::string key = new_call_key(system, entity.instance()->name, now);
  (void)outside_call(entity, std::string(call_prefix) + key, {std::move(call), now, deadline})
      .offer(draft, system, true);
  return key;
}

// The draft of a stored outcome has ended the reminder already.
bool end_call(entity_base& entity, std::string_view key) {
  const std::string reminder_key = std::string(call_prefix).append(key);
  command_draft& draft = draft_of(entity);
  return draft.cancel(reminder_key) || draft.changes(reminder_key);
}

}  // namespace casty::detail
