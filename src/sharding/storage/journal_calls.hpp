/// @file
/// Calls of a journal by the actors of this folder. Several calls may be open at a time.
#pragma once

#include <string>
#include <utility>

#include "persistence/journal_calls.hpp"  // IWYU pragma: export

namespace casty::sharding {

using detail::begin_load;
using detail::begin_snapshot_load;
using detail::checked_call;
using detail::list_names;
using detail::reply_of_journal;
using detail::write_snapshot;

/// Returns a page that ends with the last event of an entity, or has none.
///
/// @param first  A load of the entity from its beginning.
[[nodiscard]] inline task<event_page> load_last(detail::cell* self, journal store,
                                                std::string entity, pending<event_page> first) {
  event_page page = co_await reply_of_journal(std::move(first));
  if (!page.events.empty() && page.first + page.events.size() <= page.last) {
    auto rest = reply_of_journal(begin_load(self, store, entity, page.last - 1, 1));
    page = co_await rest;
  }
  co_return page;
}

}  // namespace casty::sharding
