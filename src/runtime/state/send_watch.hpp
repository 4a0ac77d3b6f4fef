/// @file
/// `send_watch`: notices a message that is sent by code which should send none.
#pragma once

#include <utility>

#include "casty/core/detail/envelope.hpp"
#include "runtime/state/trace_context.hpp"

namespace casty::detail {

/// While it exists, each send of this thread takes the slow path, which reports to it. So other
/// sends pay nothing. It must not span a `co_await`.
class send_watch {
 public:
  send_watch() noexcept
      : outer_(std::exchange(current, this)), direct_(std::exchange(direct_inbox, no_inbox())) {}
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

  static void note(const envelope* message) noexcept {
    if (current != nullptr && current->first_sent_ == nullptr &&
        (message->kind == envelope_kind::message || message->kind == envelope_kind::urgent)) {
      current->first_sent_ = message->operations;
    }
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
};

}  // namespace casty::detail
