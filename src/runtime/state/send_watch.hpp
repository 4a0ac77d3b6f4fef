/// @file
/// `send_watch`: holds or discards the messages of code whose effects must wait.
#pragma once

#include <cstdint>
#include <utility>

#include "casty/core/detail/envelope.hpp"
#include "runtime/state/cell.hpp"
#include "runtime/state/trace_context.hpp"

namespace casty::detail {

/// Returns the permit that the sender of a message has taken, if there is one.
void return_permit(envelope* unsent) noexcept;
/// Destroys a message without a dead letter, and returns the permit that its sender has taken.
void discard_unsent(envelope* message) noexcept;
/// The same with a dead letter. On a worker.
void withdraw_unsent(envelope* message) noexcept;

/// While it exists, each send of this thread takes the slow path, which passes the message to it.
/// So other sends pay nothing. It must not span a `co_await`.
class send_watch {
 public:
  enum class effect : std::uint8_t { holds, discards };

  explicit send_watch(effect chosen) noexcept
      : outer_(std::exchange(current, this)),
        direct_(std::exchange(direct_inbox, no_inbox())),
        effect_(chosen) {}
  send_watch(const send_watch&) = delete;
  send_watch& operator=(const send_watch&) = delete;
  /// Withdraws the messages that it still holds.
  ~send_watch() {
    current = outer_;
    if (!current_trace.is_active()) {
      direct_inbox = direct_;
    }
    withdraw();
  }

  /// Puts the held messages in front of `later`.
  void move_before(envelope_queue& later) noexcept {
    if (!held_.empty()) [[unlikely]] {
      held_.append(later);
      later.append(held_);
    }
  }

  [[nodiscard]] static bool is_active() noexcept { return current != nullptr; }
  /// The value for `direct_inbox`. Watched code may change the worker or the trace of its thread.
  [[nodiscard]] static const worker_inbox* unless_active(const worker_inbox* direct) noexcept {
    return is_active() ? no_inbox() : direct;
  }
  /// False if the caller sends the message.
  [[nodiscard]] static bool takes(envelope* message) noexcept {
    if (current == nullptr ||
        (message->kind != envelope_kind::message && message->kind != envelope_kind::urgent)) {
      return false;
    }
    current->effect_ == effect::holds ? current->held_.push(message) : discard_unsent(message);
    return true;
  }
  /// Withdraws the messages that the current watch holds.
  static void withdraw_held() noexcept {
    if (current != nullptr) {
      current->withdraw();
    }
  }

  /// Hides the sends of a hook that the watched code calls, such as the one for log lines.
  class pause {
   public:
    pause() noexcept : paused_(std::exchange(current, nullptr)) {}
    pause(const pause&) = delete;
    pause& operator=(const pause&) = delete;
    ~pause() {
      current = paused_;
      direct_inbox = unless_active(direct_inbox);
    }

   private:
    send_watch* paused_;
  };

 private:
  void withdraw() noexcept {
    while (!held_.empty()) [[unlikely]] {
      withdraw_unsent(held_.pop());
    }
  }

  // No cell refers to this address.
  [[nodiscard]] static const worker_inbox* no_inbox() noexcept {
    return reinterpret_cast<const worker_inbox*>(&unused);
  }

  // Not inline: a second library with static TLS could not be loaded with `dlopen`.
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
  __attribute__((tls_model("initial-exec"))) static constinit thread_local send_watch* current;
  alignas(64) static constexpr char unused = 0;

  send_watch* outer_;
  const worker_inbox* direct_;
  envelope_queue held_;
  effect effect_;
};

}  // namespace casty::detail
