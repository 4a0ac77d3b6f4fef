/// @file
/// The layout of a journal: the number in `casty.layout`, and the steps from one to another.
#pragma once

#include <cstdint>

#include "persistence/postgres/connection.hpp"

namespace casty::postgres {

enum class layout : std::uint8_t {
  none = 0,               ///< the tables do not exist
  without_writers = 1,    ///< of 1bf866f
  exclusive_appends = 2,  ///< what journal.sql creates
  shared_appends = 3,     ///< the same tables; positions become visible out of their order
};

/// An expression with the number. Concurrent first opens of earlier releases have left several
/// rows.
inline constexpr std::string_view stored_layout = "(SELECT max(version) FROM casty.layout)";

/// What an error advises if tables or functions are missing.
inline constexpr std::string_view script_remedy =
    "as the owner of the schema casty, run on the primary server: psql -f "
    "PREFIX/share/casty/journal.sql";

/// @throws  `failure` for a layout of a later release.
[[nodiscard]] layout layout_of(std::int64_t stored);
[[nodiscard]] layout find_layout(connection& server);
/// Whether the user can call `casty.lock_appends` and `casty.append_locked`. They are no part of a
/// layout: a journal of an earlier release lacks them until journal.sql runs again.
[[nodiscard]] bool find_append_functions(connection& server);

/// Whether the events have the column `committed_at`, and the user can call `casty.append_timed`.
/// They are no part of a layout either.
[[nodiscard]] bool find_times(connection& server);
/// Runs journal.sql to add these two, if the user owns the tables, and if that disturbs no other
/// user of the events. Returns whether it has tried; a refusal is no error.
[[nodiscard]] bool try_adding_times(connection& server);

/// Runs journal.sql, and returns the layout after that. The errors of this function and the next
/// one state what an administrator can do instead.
[[nodiscard]] layout create_tables(connection& server, layout found);
/// Keeps `ANALYZE` from copying events into the statistics of tables that an earlier release made.
void end_sampling(connection& server);
/// Changes between the layouts 2 and 3.
void switch_layout(connection& server, layout wanted);

}  // namespace casty::postgres
