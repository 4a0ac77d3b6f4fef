/// @file
/// `call_monitor`: tells operators about the calls of one runner, in logs, metrics and listings.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "persistence/entities/attempt_slots.hpp"
#include "persistence/entities/tracked_call.hpp"
#include "persistence/messages/work_listing.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

/// @thread  The thread of the runner.
class call_monitor {
 public:
  /// @param prefix  Of the names of the entities.
  call_monitor(system_services& system, std::shared_ptr<call_meter> meter, std::string prefix)
      : system_(&system), meter_(std::move(meter)), prefix_(std::move(prefix)) {}

  void attempt_failed(const call_offer& call, const std::string& reason) const;
  void attempt_hangs(const call_offer& call, bool is_abandoned) const;
  void lacks_thread(const call_offer& call, const std::string& reason) const;
  void outcome_not_stored(const call_offer& call, const std::string& reason) const;
  void ended_unanswered(const call_offer& call) const;
  void reply_came_too_late(const std::string& entity, const std::string& reminder_key) const;
  void reply_cannot_follow(const call_offer& call) const;
  void forget(const call_offer& call) const;
  void publish(const std::map<std::string, tracked_call>& calls, const attempt_slots& slots) const;

 private:
  /// Returns the previous failure of the call, or an empty text.
  [[nodiscard]] std::string replace_failure(const call_offer& call,
                                            const std::string& reason) const;
  void warn(log_limit& limit, std::string_view text, const std::string& entity,
            const std::string& reminder_key, const std::string& reason) const;

  system_services* system_;
  std::shared_ptr<call_meter> meter_;
  std::string prefix_;
};

/// Empty if no runner of the type knows a failure of this item.
[[nodiscard]] std::string last_failure_of_call(hosted_meter& type, const std::string& item);
/// Remembers a call that has ended without a reply, in place of the entity's previous one.
void note_ended_call(system_services& system, const std::string& entity, const work_item& call);
/// The same for an item that an operator has dropped, if it is a call.
void note_dropped_call(system_services& system, const std::string& entity, work_item dropped);
/// Adds the entity's last call that has ended without a reply, if this node still remembers it.
void add_last_unanswered_call(const system_services& system, const std::string& entity,
                              work_listing& listing);

}  // namespace casty::detail
