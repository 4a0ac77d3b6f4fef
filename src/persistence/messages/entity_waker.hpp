/// @file
/// `entity_waker`: brings an entity back to its reminders and deliveries when they are due.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "persistence/log/entity_log.hpp"
#include "persistence/messages/message_records.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::detail {

/// The clock of reminders.
[[nodiscard]] duration wall_time_of(cell* actor) noexcept;
/// @param commands  The number of messages in the protocol of the entity.
[[nodiscard]] envelope* seal_task(const actor_handle& entity, std::size_t commands,
                                  std::shared_ptr<const open_task> posted);

/// An entity of a shard may sleep or move, so the wake list of its shard wakes it. Any other actor
/// has a timer, and no outbox. This interface hides the difference.
///
/// Invariant: the entity gets a wake-up by the time of its `next_work`.
///
/// @thread  The thread of the actor.
class entity_waker {
 public:
  /// `log` and `records` outlive the waker.
  ///
  /// @param commands  The number of messages in the protocol of the entity.
  [[nodiscard]] static std::unique_ptr<entity_waker> of(const entity_log& log,
                                                        message_records& records,
                                                        std::size_t commands);
  entity_waker(const entity_waker&) = delete;
  entity_waker& operator=(const entity_waker&) = delete;
  virtual ~entity_waker() = default;

  [[nodiscard]] wall_ms now() const noexcept { return whole_ms(wall_time_of(log_->actor())); }
  [[nodiscard]] virtual wall_ms next_work() const noexcept;
  /// Null unless the actor is an entity of a shard.
  [[nodiscard]] virtual const wake_host* shard() const noexcept { return nullptr; }
  [[nodiscard]] const message_limits& limits() const noexcept;
  /// Failures before this time do not lengthen the pause before the next attempt.
  [[nodiscard]] virtual wall_ms earliest_failure() const noexcept = 0;
  /// See `wake_host::is_paused`. It also holds for a descendant with events in the shard's storage.
  [[nodiscard]] bool is_paused() const noexcept {
    return log_->wakes() != nullptr && log_->wakes()->is_paused();
  }

  // These two throw `casty::error` with bad_argument if the entity cannot use the feature.
  virtual void check_wake_ups() const {}
  virtual void check_erasure() const {}
  virtual void check_outbox() const = 0;
  [[nodiscard]] virtual bool may_lose_commits() const noexcept { return false; }

  // The waker follows these events of the entity.
  virtual void recovered() = 0;
  /// A write or a wake-up begins, which may fail and leave work behind.
  virtual void work_begins() {}
  virtual void committed() = 0;
  /// A receipt has arrived, or a wake-up has ended. So further attempts may be due.
  virtual void continue_work() = 0;
  /// The entity has no state any more, and may stop.
  virtual void erased() const {}
  /// The deletion of erased data waits for this reason. Empty: it does not wait.
  ///
  /// @param records_left  Of a long history, which the shard deletes.
  void delay_erasure(std::string reason, std::uint64_t records_left = 0) noexcept {
    erasure_obstacle_ = std::move(reason);
    erased_records_left_ = records_left;
  }
  [[nodiscard]] std::uint64_t erased_records_left() const noexcept { return erased_records_left_; }
  [[nodiscard]] const std::string& erasure_obstacle() const noexcept { return erasure_obstacle_; }

 protected:
  entity_waker(const entity_log& log, message_records& records) noexcept
      : log_(&log), records_(&records) {}

  [[nodiscard]] const entity_log& log() const noexcept { return *log_; }
  [[nodiscard]] message_records& records() const noexcept { return *records_; }

 private:
  const entity_log* log_;
  message_records* records_;
  std::string erasure_obstacle_;
  std::uint64_t erased_records_left_ = 0;
};

}  // namespace casty::detail
