/// @file
/// Finds out which types have data in a journal file.
#pragma once

#include "persistence/sqlite/database.hpp"
#include "persistence/streams/stream_store.hpp"

namespace casty::sqlite {

/// Only reads, and reports a failure as `damage`.
///
/// @cost  The catalog, the inbox, and a few rows for each copy.
[[nodiscard]] streams::journal_contents contents_of(database& file);

}  // namespace casty::sqlite
