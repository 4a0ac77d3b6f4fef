/// @file
/// The statements that read events and snapshots of one entity, or the names of entities.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "persistence/postgres/type_table.hpp"

namespace casty::postgres {

/// The server adds up the bytes of so many rows, before it drops those that do not fit on a page.
[[nodiscard]] inline std::int64_t page_rows(std::size_t count_max) noexcept {
  return static_cast<std::int64_t>(std::min<std::size_t>(count_max, 10'000));
}

/// See `claim_lister`. Only its statement differs from the base, whose fields it does not use.
struct claims_request : detail::list_request {};

[[nodiscard]] statement statement_of(const claims_request& request);
[[nodiscard]] statement statement_of(const detail::load_request& request);
[[nodiscard]] statement statement_of(const detail::find_request& request);
[[nodiscard]] statement statement_of(const detail::list_request& request);

[[nodiscard]] event_page events_in(const rows& found, type_table& types);
[[nodiscard]] snapshot_result snapshot_in(const rows& found, type_table& types);
[[nodiscard]] entity_page entities_in(const rows& found);

}  // namespace casty::postgres
