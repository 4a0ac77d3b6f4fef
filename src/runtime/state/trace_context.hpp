/// @file
/// The trace to which the work of a thread, a message or a suspended handler belongs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace casty::detail {

struct pipe;
struct worker_inbox;

struct trace_context {
  // In `flags`. The first two are the flags of W3C. The other bits count the stored messages that
  // the trace has passed, and stay within casty.
  static constexpr std::uint8_t sampled = 1;
  static constexpr std::uint8_t random_id = 2;
  static constexpr std::uint8_t one_hop = 4;

  std::uint64_t high = 0;  // the id of the trace
  std::uint64_t low = 0;
  std::uint64_t span = 0;    // the parent of further spans; 0: none
  std::int64_t sent_at = 0;  // of the message that is passed on; 0: none
  bool ends_with_send = false;
  std::uint8_t flags = sampled;

  [[nodiscard]] bool is_active() const noexcept { return (high | low) != 0; }
  [[nodiscard]] bool is_sampled() const noexcept { return (flags & sampled) != 0; }
  [[nodiscard]] unsigned hops() const noexcept { return unsigned{flags} / one_hop; }
  /// In the format of `traceparent`, with all bits of `flags`.
  [[nodiscard]] std::string text() const;
  /// 32 hexadecimal digits.
  [[nodiscard]] std::string trace_id() const;
};

/// The inverse of `text`. The result is not active if the text is invalid.
[[nodiscard]] trace_context parse_trace(std::string_view text) noexcept;

/// Only `set_trace` changes it.
__attribute__((
    tls_model("initial-exec"))) extern constinit thread_local trace_context current_trace;
/// Equals `current_inbox` outside of traces and samples. Senders compare with it, so traced
/// messages take the path for other workers, and all others need no further check.
__attribute__((
    tls_model("initial-exec"))) extern constinit thread_local const worker_inbox* direct_inbox;

void set_trace(const trace_context& context) noexcept;

/// Replaces the trace of this thread while it exists; by default with none. It must not span a
/// `co_await`.
class trace_switch {
 public:
  explicit trace_switch(const trace_context& inner = {}) noexcept {
    if (inner.is_active() || current_trace.is_active()) [[unlikely]] {
      outer_ = current_trace;
      set_trace(inner);
    }
  }
  trace_switch(const trace_switch&) = delete;
  trace_switch& operator=(const trace_switch&) = delete;
  ~trace_switch() {
    if (outer_) [[unlikely]] {
      set_trace(*outer_);
    }
  }

 private:
  std::optional<trace_context> outer_;
};

struct open_span {
  trace_context parent;
  std::uint64_t id = 0;
  std::string name;
  std::int64_t began = 0;
  std::int64_t waited = 0;
  std::string error = {};
};

/// An actor has it while it takes part in a trace.
struct actor_traces {
  std::optional<open_span> span;  // of the current handler
  trace_context suspended;        // the trace with which that handler resumes
  std::unordered_map<const pipe*, trace_context> piped;
};

}  // namespace casty::detail
