/// @file
/// Opens the SQLite file that `cluster_options::storage` names.
#pragma once

#include <string>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/log.hpp"

namespace casty::sqlite {

/// Like `sqlite_journal`, but while the disk fails, this call repeats the opening for up to a
/// minute.
///
/// @throws  Like `sqlite_journal`.
[[nodiscard]] journal open_storage(const std::string& path, const logger& log);
/// False if the file is missing or empty. It waits for the disk in the same way.
[[nodiscard]] bool has_content(const std::string& path, const logger& log);

}  // namespace casty::sqlite
