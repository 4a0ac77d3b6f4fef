/// @file
/// The reminders, the outbox and the received marks of an entity, without I/O.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "persistence/messages/message_format.hpp"

namespace casty::detail {

/// No backoff that has begun at `since` or later reaches beyond this time. So a later retry belongs
/// to an earlier backoff, or the clock has jumped back. The margin covers small steps of the clock.
[[nodiscard]] constexpr wall_ms latest_retry(wall_ms since, wall_ms now) noexcept {
  return std::min(time_of_retry(since, now) + retry_pause_min, now + retry_pause_max);
}

/// The result of the events `casty.messages` and `casty.erased` of one entity.
class message_records {
 public:
  using reminder_table = std::map<std::string, stored_reminder, std::less<>>;

  void apply(const messages_record& record);
  /// Applies the event `casty.erased`.
  void erase(std::uint64_t sequence);
  /// Records that give the same result without the earlier events. There is at least one.
  [[nodiscard]] std::vector<messages_record> parts() const;

  [[nodiscard]] const reminder_table& reminders() const noexcept { return reminders_; }
  /// By their key. They are not among the reminders, and count toward no limit.
  [[nodiscard]] const std::map<std::string, attempt_note>& notes() const noexcept { return notes_; }
  /// Whether the reminder is held after crashes.
  [[nodiscard]] bool is_held(const stored_reminder& reminder) const;
  [[nodiscard]] wall_ms fires_at(const stored_reminder& reminder) const {
    return std::max(reminder.fires_at(), held_until(reminder));
  }
  /// By their index.
  [[nodiscard]] const std::map<std::uint64_t, stored_delivery>& deliveries() const noexcept {
    return deliveries_;
  }
  /// Of the reminders and deliveries.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  /// The number of reminders, notes, deliveries and marks.
  [[nodiscard]] std::size_t size() const noexcept;
  /// The reminder that fires first; null if there is none.
  [[nodiscard]] const stored_reminder* first_reminder() const noexcept;
  [[nodiscard]] wall_ms earliest_reminder() const noexcept;
  [[nodiscard]] bool is_repetition(const received_mark& received) const;

  [[nodiscard]] std::uint64_t last_index() const noexcept { return last_index_; }
  /// Completes the number of a delivery that is being written.
  void set_number(const delivery_number& number) { deliveries_.at(number.index).number = number; }
  /// Removes a delivery. False if it is not open.
  [[nodiscard]] bool confirm(const delivery_number& number, wall_ms now);
  /// Returns the oldest written delivery for each receiver that is due for an attempt.
  ///
  /// @param failing_since  Earlier attempts do not lengthen the pause before the next one.
  [[nodiscard]] std::vector<const stored_delivery*> take_attempts(wall_ms now,
                                                                  wall_ms failing_since);
  [[nodiscard]] wall_ms next_attempt() const noexcept;
  /// Makes the next attempt to the receiver of this delivery due.
  void hasten(const stored_delivery& delivery, wall_ms now);
  /// Whether the entity has this delivery in its own outbox.
  [[nodiscard]] bool is_open(const delivery_number& number) const noexcept;
  /// Of the open deliveries with that list id.
  [[nodiscard]] wake_ticket oldest_ticket(std::uint64_t list) const noexcept;

  /// The sequence number of an erasure whose data is not deleted yet; 0: none.
  [[nodiscard]] std::uint64_t erased_at() const noexcept { return erased_at_; }
  /// Whether the erased events still have open deliveries.
  [[nodiscard]] bool needs_erased_events() const noexcept {
    return !deliveries_.empty() && deliveries_.begin()->first <= last_erased_index_;
  }
  [[nodiscard]] bool can_finish_erasure() const noexcept {
    return erased_at_ != 0 && !needs_erased_events();
  }
  [[nodiscard]] std::uint64_t erasure_id() const noexcept { return erasure_id_; }
  /// Whether the entity has committed the erasure with this id. Only the last id outlasts a
  /// snapshot.
  [[nodiscard]] bool has_erasure(std::uint64_t id) const noexcept {
    return id == erasure_id_ || std::ranges::count(overtaken_erasures_, id) != 0;
  }

 private:
  struct marks_of_list {
    wake_ticket floor = {};
    std::map<std::string, delivery_number> senders = {};
  };
  /// The deliveries for one receiver. Only the first one is under way.
  struct lane {
    std::set<std::uint64_t> indexes = {};
    wall_ms first_attempt = 0;
    wall_ms next_attempt = 0;
  };

  [[nodiscard]] wall_ms held_until(const stored_reminder& reminder) const;
  void end_reminder(const std::string& key);
  void add(const stored_reminder& reminder);
  void add(const stored_delivery& delivery);
  void remove_delivery(std::uint64_t index, wall_ms now);
  void add(const received_mark& mark);
  void set_erasure_id(std::uint64_t id);
  void check_sums() const noexcept;

  reminder_table reminders_;
  std::set<std::pair<wall_ms, std::string>> by_time_;  // their keys, whether held or not
  std::map<std::string, attempt_note> notes_;
  std::map<std::uint64_t, stored_delivery> deliveries_;
  std::map<std::pair<std::string, std::string>, lane> lanes_;
  std::set<std::pair<wall_ms, std::uint64_t>> attempts_;  // with the first index of each lane
  std::map<std::uint64_t, marks_of_list> marks_;
  std::size_t bytes_ = 0;
  std::uint64_t last_index_ = 0;
  std::uint64_t erased_at_ = 0;
  std::uint64_t last_erased_index_ = 0;
  std::uint64_t erasure_id_ = 0;
  std::vector<std::uint64_t> overtaken_erasures_;  // their callers may still be waiting
};

}  // namespace casty::detail
