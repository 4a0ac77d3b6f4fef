/// @file
/// `batch_trace`: the trace that gets the span of a write that several commands share.
#pragma once

#include <memory>
#include <utility>

#include "runtime/messaging/held_replies.hpp"
#include "runtime/state/trace_context.hpp"

namespace casty::detail {

/// A batch is mostly written after its last handler has ended, and so outside of each trace.
class batch_trace {
 public:
  /// The running command joins the batch. The first one with a trace gets the span.
  void add_command() {
    if (current_trace.is_active() && first_ == nullptr) [[unlikely]] {
      first_ = std::make_unique<trace_context>(current_trace);
    }
  }

  /// Calls the function that ends the write, within that trace.
  template <class Function>
  [[nodiscard, gnu::always_inline]] bool end_write(const Function& ending) {
    if (first_ == nullptr) [[likely]] {
      return ending();
    }
    const trace_switch traced(*std::exchange(first_, nullptr));
    return ending();
  }

  void drop_write() noexcept { first_.reset(); }

 private:
  std::unique_ptr<trace_context> first_;
};

/// Callbacks of futures run now, and do not belong to the trace of the last command.
inline void release_untraced(held_replies& replies) {
  const trace_switch untraced;
  replies.release();
}

}  // namespace casty::detail
