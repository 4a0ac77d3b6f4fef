/// @file
/// Lets a `send` complete only when the mailbox at the end of its way has taken the message.
///
/// A **relay** is an actor of casty that passes messages on: a proxy, a shard actor, or the actor
/// behind the ref of a singleton. It gets the receipt of a send together with the message, and
/// passes on both.
#pragma once

#include <cstdint>
#include <functional>
#include <unordered_map>
#include <utility>

#include "casty/core/detail/ask_state.hpp"
#include "casty/core/error.hpp"
#include "casty/core/pending_send.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

/// The ask that the sender awaits. If the receipt is destroyed unused, the send fails with
/// `unavailable`.
///
/// @thread  Any, one at a time.
class send_receipt {
 public:
  send_receipt() noexcept = default;
  /// Takes over one reference to the ask.
  send_receipt(ask_state* ask, bool has_time_limit) noexcept
      : ask_(ask), has_time_limit_(has_time_limit) {}
  send_receipt(send_receipt&& other) noexcept
      : ask_(std::exchange(other.ask_, nullptr)), has_time_limit_(other.has_time_limit_) {}
  send_receipt& operator=(send_receipt&& other) noexcept {
    std::swap(ask_, other.ask_);
    std::swap(has_time_limit_, other.has_time_limit_);
    return *this;
  }
  send_receipt(const send_receipt&) = delete;
  send_receipt& operator=(const send_receipt&) = delete;
  ~send_receipt() { end(errc::unavailable); }

  /// Null after the end.
  [[nodiscard]] ask_state* ask() const noexcept { return ask_; }
  /// Another thread has ended the wait, for example with `waiting_send::cancel`.
  [[nodiscard]] bool is_cancelled() const noexcept;
  [[nodiscard]] bool has_expired() const noexcept;

  /// Excludes a cancellation, so that the caller can pass the message on before it calls `reply`.
  /// False if the wait has ended already.
  [[nodiscard]] bool claim() noexcept;
  /// @param failure  `errc{}`: the mailbox has taken the message.
  void reply(errc failure) noexcept;
  /// Both steps.
  void end(errc failure) noexcept;

 private:
  ask_state* ask_ = nullptr;
  bool has_time_limit_ = false;
};

/// The operations of the ask of a send.
[[nodiscard]] const reply_operations& receipt_operations() noexcept;
/// Converts the code with which such an ask has ended to the argument of `send_receipt::reply`.
[[nodiscard]] errc outcome_of_send(errc code) noexcept;

/// The receipts of the messages in the mailbox of a relay, by the address of their payload.
struct relay_receipts {
  std::unordered_map<const void*, send_receipt> open;
};

/// Makes an actor whose mailbox has backpressure a relay, before other threads have its ref.
void make_relay(const actor_handle& actor) noexcept;
/// False for shard actors, which have no permit counter: see `send_target`.
[[nodiscard]] bool is_relay(const actor_handle& actor) noexcept;
/// For the running relay. The receipt has no ask if the message is a `tell`.
[[nodiscard]] send_receipt take_receipt(const void* payload) noexcept;

/// Calls `tell`, and turns its message for `to` into a send with this receipt.
void send_with_receipt(send_receipt receipt, const actor_handle& to, send_target target,
                       const std::function<void()>& tell);

}  // namespace casty::detail
