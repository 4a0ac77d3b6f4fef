#include "persistence/entities/call_monitor.hpp"

#include <cstddef>
#include <cstdint>
#include <sstream>

#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/printable_text.hpp"

namespace casty::detail {

namespace {

// Items of `stuck_reasons`. The first one has "ITEM TIME MESSAGE".
constexpr const char* last_unanswered_call = "unanswered call";
constexpr const char* last_unanswered_reason = "reason of the unanswered call";

std::string failure_in(call_meter& meter, const std::string& item) {
  return meter.last_failures.change([&item](const auto& failures) {
    return failures.contains(item) ? failures.at(item) : std::string();
  });
}

}  // namespace

std::string call_monitor::replace_failure(const call_offer& call, const std::string& reason) const {
  constexpr std::size_t bytes_max = 350;
  return meter_->last_failures.change([&](auto& failures) {
    return std::exchange(failures[item_of_reminder(call.reminder_key)],
                         reason.substr(0, bytes_max));
  });
}

void call_monitor::warn(log_limit& limit, std::string_view text, const std::string& entity,
                        const std::string& reminder_key, const std::string& reason) const {
  log_limited(*system_, limit, log_level::warning, text,
              {{"entity", prefix_ + entity},
               {"item", item_of_reminder(reminder_key)},
               {"message", meter_->name},
               {"reason", reason}});
}

// The log has only the first failure of a call, and one line about old calls.
void call_monitor::attempt_failed(const call_offer& call, const std::string& reason) const {
  ++meter_->failures;
  const std::string shown = shown_reason(reason);
  if (replace_failure(call, shown).empty()) {
    warn(meter_->log, "a call has failed, and is tried again", call.entity, call.reminder_key,
         shown);
  }
  constexpr wall_ms old_call_ms = wall_ms{12} * 3'600'000;  // many services keep keys for a day
  if (call.deadline == never_due &&
      whole_ms(system_->shared_wall_time()) - call.began >= old_call_ms &&
      system_->measures.is_first_report("old call " + prefix_ + meter_->name)) {
    log_limit none;
    warn(none,
         "a call without a time limit has been open for 12 hours; if the service forgets its "
         "idempotency key, a retry applies it again; pass a time limit to ctx.call",
         call.entity, call.reminder_key, shown);
  }
}

void call_monitor::attempt_hangs(const call_offer& call, bool is_abandoned) const {
  meter_->failures += is_abandoned ? 1U : 0U;
  const std::string reason =
      is_abandoned ? "the performer has not returned, so its attempt has given up its slot"
                   : "the performer has not returned, and the call is not tried again meanwhile; "
                     "see call_options::abandoned_max";
  if (replace_failure(call, reason) != reason) {
    warn(meter_->hang_log, "a call blocks its thread beyond its timeout", call.entity,
         call.reminder_key, reason);
  }
}

void call_monitor::lacks_thread(const call_offer& call, const std::string& reason) const {
  if (replace_failure(call, reason).empty()) {
    warn(meter_->log, "a call waits for a thread", call.entity, call.reminder_key, reason);
  }
}

// The entity logs the failure of its storage or its handler.
void call_monitor::outcome_not_stored(const call_offer& call, const std::string& reason) const {
  (void)replace_failure(call, "the service has replied, but that is not stored yet: " + reason);
}

void call_monitor::ended_unanswered(const call_offer& call) const {
  ++meter_->unanswered;
  const std::string item = item_of_reminder(call.reminder_key);
  std::string reason = failure_in(*meter_, item);
  if (reason.empty()) {
    reason = "no attempt has ended on this node before the time limit";
  }
  warn(meter_->end_log, "a call has reached its time limit, and is unanswered", call.entity,
       call.reminder_key, reason);
  note_ended_call(*system_, prefix_ + call.entity,
                  {.name = item, .message = meter_->name, .time = call.deadline, .reason = reason});
}

// Each line may stand for a payment that someone has to reconcile, so none is left out.
void call_monitor::reply_came_too_late(const std::string& entity,
                                       const std::string& reminder_key) const {
  log_limit none;
  warn(none, "a reply has arrived after the end of its call, and is discarded", entity,
       reminder_key, "the entity has got another outcome, or an operator has dropped the call");
}

void call_monitor::reply_cannot_follow(const call_offer& call) const {
  log_limit none;
  warn(none, "a reply is too large to be sent to another node, and is discarded", call.entity,
       call.reminder_key, "the entity has moved during the attempt; its call stays open");
}

void call_monitor::forget(const call_offer& call) const {
  meter_->last_failures.change(
      [&call](auto& failures) { failures.erase(item_of_reminder(call.reminder_key)); });
}

void call_monitor::publish(const std::map<std::string, tracked_call>& calls,
                           const attempt_slots& slots) const {
  const wall_ms time = whole_ms(system_->shared_wall_time());
  wall_ms oldest = time;
  std::string oldest_entity;
  std::int64_t queued = 0;
  for (const auto& [key, each] : calls) {
    queued += each.is(call_phase::queued) ? 1 : 0;
    if (each.offer.began < oldest) {
      oldest = each.offer.began;
      oldest_entity = each.offer.entity;
    }
  }
  std::int64_t hung = 0;
  std::int64_t abandoned = 0;
  for (const auto& each : slots.attempts()) {
    const attempt_slots::attempt& open = each.second;
    if (open.is_abandoned) {
      ++abandoned;
    } else if (open.thread && open.times_out_at <= system_->now()) {
      ++hung;
      meter_->hung_entity.change([&open](std::string& known) { known = open.entity; });
    }
  }
  meter_->open = std::ssize(calls);
  meter_->queued = queued;
  meter_->hung = hung;
  meter_->abandoned = abandoned;
  meter_->oldest_ms = time - oldest;
  meter_->oldest_entity.change([&](std::string& known) { known = oldest_entity; });
  system_->measures.stuck_work.note(
      {"", meter_->name},
      queued == 0 ? "" : "it may wait for a slot: the performer runs at_once attempts");
}

std::string last_failure_of_call(hosted_meter& type, const std::string& item) {
  for (call_meter& each : type.calls) {
    if (std::string reason = failure_in(each, item); !reason.empty()) {
      return reason;
    }
  }
  return {};
}

void note_ended_call(system_services& system, const std::string& entity, const work_item& call) {
  stuck_reasons& kept = system.measures.stuck_work;
  kept.note({entity, last_unanswered_reason}, call.reason);
  kept.note({entity, last_unanswered_call}, call.name + ' ' + std::to_string(call.time) + ' ' +
                                                (call.is_dropped ? "1 " : "0 ") + call.message);
}

void note_dropped_call(system_services& system, const std::string& entity, work_item dropped) {
  if (dropped.name.starts_with(item_of_reminder(call_prefix))) {
    dropped.time = whole_ms(system.shared_wall_time());
    dropped.reason = "dropped by an operator";
    dropped.is_dropped = true;
    note_ended_call(system, entity, dropped);
  }
}

void add_last_unanswered_call(const system_services& system, const std::string& entity,
                              work_listing& listing) {
  const stuck_reasons& kept = system.measures.stuck_work;
  work_item ended{.state = "ended", .reason = kept.find({entity, last_unanswered_reason})};
  std::istringstream words(kept.find({entity, last_unanswered_call}));
  words >> ended.name >> ended.time >> ended.is_dropped >> std::ws;
  if (std::getline(words, ended.message)) {
    listing.items.push_back(std::move(ended));
  }
}

}  // namespace casty::detail
