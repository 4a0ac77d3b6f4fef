/// @file
/// Dead letters: messages that are not handled are published as events, and their asks fail.
#pragma once

#include <exception>

#include "casty/core/error.hpp"
#include "casty/runtime/events.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

/// Publishes a dead letter and destroys the message. `system` is null if it has terminated.
void to_dead_letters(system_services* system, envelope* message,
                     dead_letter_reason reason) noexcept;

/// Drops a message that a closed inbox has refused, or that was in the inbox when its worker ended.
/// `system` is null if it has terminated.
void undeliverable(worker_inbox& closed, system_services* system, envelope* message) noexcept;

/// The error of an ask whose last `reply_to` is being destroyed on this thread.
[[nodiscard]] errc drop_error() noexcept;
// True for an event about a message that was not handled. If such an event is not handled either,
// it is counted, but causes no further event.
[[nodiscard]] bool tells_of_loss(const envelope* sealed) noexcept;

// These two take effect only during a termination. They run on a worker.
/// For tells that were handled, but whose events have no confirmed commit.
void count_uncommitted_tells(std::uint64_t count) noexcept;
/// See `termination_state::has_unconfirmed_tells`.
void note_unconfirmed_tells() noexcept;

/// The failure of a call of a journal. It is not the fault of the message that fails with it, so a
/// termination counts that message as lost.
class storage_failure : public error {
 public:
  explicit storage_failure(const error& failure) noexcept : error(failure) {}
};
[[nodiscard]] bool is_storage_failure(const std::exception_ptr& failure) noexcept;

/// While it exists, the tells that this thread drops count as lost by a termination, even if that
/// has had enough time. For messages that had been accepted, and that nothing could wait for.
class accepted_drop {
 public:
  explicit accepted_drop(bool applies) noexcept;
  accepted_drop(const accepted_drop&) = delete;
  accepted_drop& operator=(const accepted_drop&) = delete;
  ~accepted_drop();

 private:
  bool outer_;
};

}  // namespace casty::detail
