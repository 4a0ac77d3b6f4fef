/// @file
/// `send_watch`: notices a message that is sent by code which should send none.
#pragma once

#include <cstdint>
#include <utility>

#include "casty/core/detail/envelope.hpp"
#include "runtime/state/trace_context.hpp"

namespace casty::detail {

/// While it exists, each send of this thread takes the slow path, which reports to it. So other
/// sends pay nothing. It must not span a `co_await`.
class send_watch {
 public:
  enum class effect : std::uint8_t { notes, discards };

  explicit send_watch(effect chosen = effect::notes) noexcept
      : outer_(std::exchange(current, this)),
        direct_(std::exchange(direct_inbox, no_inbox())),
        effect_(chosen) {}
  send_watch(const send_watch&) = delete;
  send_watch& operator=(const send_watch&) = delete;
  ~send_watch() {
    current = outer_;
    if (!current_trace.is_active()) {
      direct_inbox = direct_;
    }
  }

  /// The type of the first message; null if none was sent.
  [[nodiscard]] const message_operations* first_sent() const noexcept { return first_sent_; }

  /// False if the caller must pass the message to `discard_unsent`.
  [[nodiscard]] static bool admits(const envelope* message) noexcept {
    if (current == nullptr ||
        (message->kind != envelope_kind::message && message->kind != envelope_kind::urgent)) {
      return true;
    }
    if (current->first_sent_ == nullptr) {
      current->first_sent_ = message->operations;
    }
    return current->effect_ == effect::notes;
  }

  /// Hides the sends of a hook that the watched code calls, such as the one for log lines.
  class pause {
   public:
    pause() noexcept : paused_(std::exchange(current, nullptr)) {}
    pause(const pause&) = delete;
    pause& operator=(const pause&) = delete;
    ~pause() { current = paused_; }

   private:
    send_watch* paused_;
  };

 private:
  // No cell refers to this address.
  [[nodiscard]] static const worker_inbox* no_inbox() noexcept {
    return reinterpret_cast<const worker_inbox*>(&unused);
  }

  // NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
  __attribute__((tls_model(
      "initial-exec"))) static constinit inline thread_local send_watch* current = nullptr;
  alignas(64) static constexpr char unused = 0;

  send_watch* outer_;
  const worker_inbox* direct_;
  const message_operations* first_sent_ = nullptr;
  effect effect_;
};

/// Destroys a message without a dead letter, and returns the permit that its sender has taken.
void discard_unsent(envelope* message) noexcept;

}  // namespace casty::detail
