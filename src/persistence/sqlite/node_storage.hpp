/// @file
/// Opens the SQLite file that `cluster_options::storage` names.
#pragma once

#include <string>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/log.hpp"

namespace casty::sqlite {

/// Like `sqlite_journal`, but the journal outlasts the errors of its disk: it opens its file again
/// each second, and holds the lock meanwhile. This call repeats the first opening, too, for up to a
/// minute.
///
/// @throws  Like `sqlite_journal`.
[[nodiscard]] journal open_storage(const std::string& path, const logger& log);

}  // namespace casty::sqlite
