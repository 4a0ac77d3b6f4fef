/// @file
/// Reads the reminders and the outbox of an entity from a journal, on the thread of a test.
#pragma once

#include <cstddef>
#include <string_view>
#include <utility>

#include "casty/runtime/system.hpp"
#include "persistence/messages/message_records.hpp"

namespace casty::testkit::detail {

inline constexpr std::size_t page_events_max = 1000;

/// Calls `begin(reply_to<Reply>)`, and waits for the reply.
///
/// @throws  `casty::error` with the status of the reply, or with timeout.
template <class Reply, class Begin>
[[nodiscard]] Reply journal_reply(actor_system& system, Begin begin) {
  auto* const block = casty::detail::open_ask_for<Reply>(casty::detail::services_of(system));
  auto waiting = casty::detail::ask_access::make<future<Reply>>(block);
  begin(casty::detail::reply_access::make<Reply>(block));
  Reply reply = std::move(waiting).within(duration::seconds(60)).get();
  if (reply.status.failed()) {
    throw error(reply.status.failure, reply.status.detail);
  }
  return reply;
}

/// @throws  Like `reminders_of`.
[[nodiscard]] casty::detail::message_records stored_records(actor_system& system,
                                                            const journal& store,
                                                            std::string_view entity);

}  // namespace casty::testkit::detail
