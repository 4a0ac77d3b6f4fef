#include "persistence/entities/outside_calls.hpp"

#include <algorithm>
#include <array>
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <utility>

#include "casty/persistence/calls.hpp"
#include "casty/persistence/command_context.hpp"
#include "persistence/entities/call_notes.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

namespace {

// The jitter takes up to a fifth.
constexpr wall_ms call_pause_min = 2500;
constexpr wall_ms call_pause_max = 300'000;
constexpr wall_ms offer_margin = 30'000;  // for a wake-up that is late
// The last firing precedes the time limit by a tenth of that limit, within these bounds.
constexpr wall_ms last_attempt_lead_min = 500;
constexpr wall_ms last_attempt_lead_max = 60'000;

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
    : actor_(actor_of(entity)),
      instance_(entity.instance()),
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

bool outside_call::has_own_runner() const noexcept {
  return instance_->kind->runners[position_].actor->parent == actor_;
}

wall_ms outside_call::last_reply_at() const noexcept {
  const wall_ms timeout = whole_ms(own_performer().options.timeout);
  return std::min(stored_.deadline, never_due - timeout) + timeout;
}

stored_message outside_call::unanswered() const {
  return own_performer().unanswered_of(stored_.call, reminder_key_.substr(call_prefix.size()));
}

// After the time limit, firings only repeat the request for the outcome. The first owner of a shard
// may hand it on at once, and so lose its offer. So the pauses begin anew with each owner.
wall_ms outside_call::next_time(const entity_waker& waker, wall_ms now) const {
  const bool is_over = now >= last_reply_at();
  const wall_ms owned_since = waker.shard() == nullptr ? 0 : waker.shard()->owned_since();
  const wall_ms age = now - std::max(is_over ? last_reply_at() : stored_.began, owned_since);
  wall_ms pause = std::clamp(age, call_pause_min, call_pause_max);
  pause -= static_cast<wall_ms>(system_of(actor_)->platform.random->next() %
                                static_cast<std::uint64_t>(pause / 5));
  if (is_over) {
    return now + pause;
  }
  const wall_ms lead = std::clamp((stored_.deadline - stored_.began) / 10, last_attempt_lead_min,
                                  last_attempt_lead_max);
  const wall_ms last_firing = stored_.deadline - lead;
  return now + last_attempt_lead_min <= last_firing ? std::min(now + pause, last_firing)
                                                    : last_reply_at();
}

shared_function<void()> outside_call::offer(wall_ms now, wall_ms next_time, bool is_first) const {
  node_calls& calls = system_of(actor_)->calls;
  const call_offer offered{
      .reminder_key = reminder_key_,
      .entity = instance_->id,
      .call = stored_.call,
      .began = stored_.began,
      .valid_until = next_time + offer_margin,
      .deadline = stored_.deadline,
      .is_first = is_first,
      .owner = call_owner(fencing_token_of(actor_)),
      .unanswered = now >= last_reply_at() ? std::optional(unanswered()) : std::nullopt,
      .stop_delay = is_first && !calls.is_stopping() ? calls.delay_stop() : nullptr};
  const actor_handle runner = instance_->kind->runners[position_];
  return shared_function<void()>([runner, offered] { offer_call(runner, offered); });
}

void offer_again(entity_state& state, const stored_reminder& open) {
  entity_messages& messages = state.messages();
  const outside_call call(state.entity(), open);
  const wall_ms now = messages.waker().now();
  const wall_ms next_time = call.next_time(messages.waker(), now);
  messages.add_action(call.offer(now, next_time, false));
  stage_next_time(messages, open, next_time);
  if (call.has_own_runner() && messages.waker().shard() != nullptr) {
    // The entity would otherwise passivate after this wake-up, and stop its runner.
    messages.waker().shard()->fires(self_of(state.log().actor()));
  }
}

void notify_runners(const entity_base& entity, const call_notice& notice) {
  if (entity.instance() != nullptr) {
    for (const actor_handle& each : entity.instance()->kind->runners) {
      notify_runner(each, notice);
    }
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
  const std::string reminder_key = std::string(call_prefix) + key;
  const outside_call begun(entity, reminder_key, {std::move(call), now, deadline});
  const wall_ms next_time = begun.next_time(draft.waker(), now);
  if (!draft.waker().is_paused()) {  // otherwise its reminder makes the first offer
    add_after_commit(draft, begun.offer(now, next_time, true));
  }
  draft.set({reminder_key, store_message(begun.stored()), next_time});
  return key;
}

// The draft of a stored outcome has ended the reminder already.
bool end_call(entity_base& entity, std::string_view key) {
  const std::string reminder_key = std::string(call_prefix).append(key);
  command_draft& draft = draft_of(entity);
  if (draft.cancel(reminder_key)) {  // the program has sent this outcome itself
    add_after_commit(draft, shared_function<void()>([&entity, reminder_key] {
                       notify_runners(entity, {reminder_key, call_news::is_closed});
                     }));
  }
  return draft.changes(reminder_key);
}

}  // namespace casty::detail
