/// @file
/// Calls of a journal that count in its metrics. An actor has one such call at a time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "casty/persistence/detail/journal_client.hpp"
#include "runtime/actor/journal_times.hpp"
#include "runtime/state/trace_context.hpp"

namespace casty::detail {

/// Like `request_journal`. The journal's own messages do not belong to the trace of the command.
template <class Reply, class Begin>
[[nodiscard]] pending<Reply> request_timed(cell* self, const journal& named,
                                           journal_operation operation, Begin begin) {
  begin_journal_call(self, &*named, operation);
  ask_state* const block = [&] {
    const trace_switch untraced;
    pending<Reply> reply = request_journal<Reply>(self, std::move(begin));
    return ask_access::take(reply);
  }();
  if (block->phase != ask_phase::ready) {
    time_pending_journal_call(self);
  }
  return ask_access::make<pending<Reply>>(block);
}

/// Does nothing if the call has ended already, or was not timed.
///
/// @param events  Those that an append has sent.
template <class Reply>
void end_timed(cell* self, result<Reply>& reply, std::uint64_t events = 0) noexcept {
  const errc failure = reply ? status_in(*reply).failure : reply.error();
  end_journal_call(self, events, failure, reply ? status_in(*reply).detail : std::string_view());
}

/// A journal that has not replied counts as unavailable.
[[nodiscard]] inline journal_status status_of_call(result<journal_status>&& reply) {
  return reply ? std::move(*reply)
               : journal_status{errc::unavailable, std::string(to_string(reply.error()))};
}

}  // namespace casty::detail
