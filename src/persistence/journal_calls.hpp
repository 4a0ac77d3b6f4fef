/// @file
/// Calls of a journal by casty's own actors. Several calls may be open at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "casty/actor.hpp"
#include "casty/persistence/detail/journal_client.hpp"

namespace casty::detail {

/// @throws  `casty::error` with the failure of the journal.
template <class Reply>
[[nodiscard]] task<Reply> reply_of_journal(pending<Reply> call) {
  auto waiting = std::move(call).outcome();
  result<Reply> reply = co_await waiting;
  if (!reply) {
    throw error(errc::unavailable, "the journal has not replied");
  }
  if (const journal_status& status = detail::status_in(*reply); status.failed()) {
    throw error(status.failure, status.detail);
  }
  co_return std::move(*reply);
}

/// Calls `begin` with the `reply_to`, before it returns. The task throws like `reply_of_journal`.
template <class Reply, class Begin>
[[nodiscard]] task<Reply> checked_call(cell* self, Begin begin) {
  return reply_of_journal(detail::request_journal<Reply>(self, std::move(begin)));
}

[[nodiscard]] inline task<entity_page> list_names(cell* self, const journal& store,
                                                  std::string_view previous,
                                                  std::size_t count_max) {
  return checked_call<entity_page>(self, [&](reply_to<entity_page> done) {
    store->entities(previous, count_max, std::move(done));
  });
}

/// Reads its arguments only before it returns.
[[nodiscard]] inline task<void> write_snapshot(cell* self, const journal& store,
                                               std::string_view entity, stored_snapshot snapshot,
                                               std::uint32_t keep) {
  auto saving = checked_call<journal_status>(self, [&](reply_to<journal_status> done) {
    store->save_snapshot(entity, std::move(snapshot), keep, std::move(done));
  });
  (void)co_await saving;
}

[[nodiscard]] inline pending<event_page> begin_load(cell* self, const journal& store,
                                                    std::string_view entity, std::uint64_t previous,
                                                    std::size_t count_max) {
  return detail::request_journal<event_page>(self, [&](reply_to<event_page> done) {
    store->load(entity, previous, count_max, std::move(done));
  });
}

[[nodiscard]] inline pending<snapshot_result> begin_snapshot_load(cell* self, const journal& store,
                                                                  std::string_view entity) {
  return detail::request_journal<snapshot_result>(
      self, [&](reply_to<snapshot_result> done) { store->load_snapshot(entity, std::move(done)); });
}

}  // namespace casty::detail
