/// @file
/// The layout of a journal: the number in `casty.layout`, and the upgrade of its tables.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "persistence/postgres/connection.hpp"

namespace casty::postgres {

enum class layout : std::uint8_t {
  none = 0,               ///< the tables do not exist
  without_writers = 1,    ///< of release 0.1; journal.sql upgrades it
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

/// Whether the user finds all that writes need. The layout does not tell that, because journal.sql
/// has also gained functions and a column within layout 2.
[[nodiscard]] bool are_tables_current(connection& server);
/// Runs journal.sql on existing tables, if the user owns them, and if that disturbs neither logical
/// replication nor a long transaction.
///
/// @returns  An empty text, or else the reason why writes must fail, with the remedy.
[[nodiscard]] std::string upgrade_tables(connection& server);

/// Runs journal.sql. The errors of this function and the next one state what an administrator can
/// do instead.
void create_tables(connection& server);
/// Changes between the layouts 2 and 3.
void switch_layout(connection& server, layout wanted);

}  // namespace casty::postgres
