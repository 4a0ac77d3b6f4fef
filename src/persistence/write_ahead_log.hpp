/// @file
/// Finds damage in the write-ahead log of an SQLite database.
///
/// SQLite cannot distinguish damage from a write that a crash has interrupted. It ignores the first
/// invalid frame and all later ones, so durable transactions would be lost without an error.
#pragma once

#include <string>

namespace casty::detail {

/// Call it before SQLite writes to the database, and remove the log with a checkpoint afterwards:
/// interrupted writes that remain would look like damage. Damage in the last transaction is not
/// found, because it looks like an interrupted write.
///
/// @param database  The path of the database.
/// @throws          `casty::error` with unavailable if the log cannot be read.
[[nodiscard]] bool is_write_ahead_log_damaged(const std::string& database);

}  // namespace casty::detail
