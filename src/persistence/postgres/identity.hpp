/// @file
/// The identity of a journal in PostgreSQL. It is a row of `casty.writers`, which needs neither a
/// new table nor a further right.
#pragma once

#include <cstdint>

#include "persistence/journal_identity.hpp"
#include "persistence/postgres/connection.hpp"
#include "persistence/postgres/layout.hpp"

namespace casty::postgres {

/// Its result is null if the journal has none.
inline constexpr const char* select_identity =
    "SELECT max(epoch) FROM casty.writers WHERE name = 'casty.identity'";

[[nodiscard]] detail::found_journal find_journal(connection& server, layout found);
/// @returns  The identity that the journal has afterwards, because another node may have been
///           faster. 0 if this connection cannot write.
[[nodiscard]] std::uint64_t store_identity(connection& server, std::uint64_t wanted);

}  // namespace casty::postgres
