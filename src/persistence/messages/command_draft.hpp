/// @file
/// The calls of one command on its `command_context`, until the entity accepts them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/core/detail/shared_function.hpp"
#include "persistence/messages/message_records.hpp"

namespace casty::detail {

class entity_waker;

/// Ends a command before its events are applied. Its asks fail, and the actor continues.
class command_refused : public error {
 public:
  using error::error;
};

/// The functions throw like those of `command_context`.
class command_draft {
 public:
  command_draft(const entity_waker& waker, const message_records& records) noexcept
      : waker_(&waker), records_(&records) {}

  [[nodiscard]] const entity_waker& waker() const noexcept { return *waker_; }

  void set(stored_reminder reminder);
  bool cancel(std::string_view key);
  [[nodiscard]] bool is_set(std::string_view key) const;
  /// Whether the command has set or ended this reminder.
  [[nodiscard]] bool changes(std::string_view key) const { return reminders_.contains(key); }
  void add(stored_delivery delivery);
  [[nodiscard]] std::size_t deliveries() const noexcept {
    return records_->deliveries().size() + record_.deliveries.size();
  }
  void add(const received_mark& mark) { record_.marks.push_back(mark); }
  void add(shared_function<void()> action) { actions_.push_back(std::move(action)); }
  /// @param id  See `messages_record::erasure_id`.
  void erase(std::uint64_t id) noexcept {
    erases_ = true;
    record_.erasure_id = id;
  }

  /// Drops all but the mark of the delivery that is being handled.
  void reject() noexcept;

  [[nodiscard]] bool is_of_delivery() const noexcept { return !record_.marks.empty(); }
  [[nodiscard]] bool erases() const noexcept { return erases_; }
  [[nodiscard]] std::uint64_t erasure_id() const noexcept { return record_.erasure_id; }
  [[nodiscard]] bool needs_commit() const noexcept {
    return erases_ || !reminders_.empty() || !record_.deliveries.empty() || !record_.marks.empty();
  }
  /// Of its record.
  [[nodiscard]] std::size_t bytes() const noexcept;
  /// @throws  `command_refused`.
  void check() const;

  [[nodiscard]] messages_record take_record();
  [[nodiscard]] std::vector<shared_function<void()>>& actions() noexcept { return actions_; }

 private:
  void end_notes();
  void check_no_calls() const;

  const entity_waker* waker_;
  const message_records* records_;
  std::map<std::string, std::optional<stored_reminder>, std::less<>> reminders_;  // empty: ended
  messages_record record_;                                                        // without these
  std::vector<shared_function<void()>> actions_;
  bool erases_ = false;
};

}  // namespace casty::detail
