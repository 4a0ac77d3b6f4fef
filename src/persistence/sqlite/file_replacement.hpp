/// @file
/// Replaces a damaged journal file that has only replicated data. Decision 99 has the reasons.
///
/// The new file gets all streams that can be read, and the other nodes repair the rest. The old
/// file stays as `PATH.damaged-N`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "persistence/sqlite/database.hpp"
#include "persistence/sqlite/stream_limits.hpp"

namespace casty::sqlite {

/// True for a file of this machine that has streams, and is not known to have plain data.
[[nodiscard]] bool may_replace(database& damaged) noexcept;

struct replacement {
  std::string damage;
  std::string kept_file;
};

/// Puts a new file at the path. Reopen the connection afterwards. The stores keep their ids only if
/// the state of each copy is certain.
///
/// @throws  `failure`. Unless that is a final one, the old file is still in its place.
[[nodiscard]] replacement replace_file(database& damaged, const std::string& damage,
                                       const stream_limits& limits);

/// The damaged file that a journal has replaced, as the new file records it.
struct predecessor {
  std::string kept_file;  // empty: there was none
  bool may_have_plain_data = false;
  bool may_have_other_stores = false;  // its catalog is lost, and an operator has not deleted it
};
[[nodiscard]] predecessor predecessor_of(database& file);
/// The streams that may have lost rows on their way from the predecessor. They count as damaged.
[[nodiscard]] std::vector<std::int64_t> incomplete_streams(database& file);

/// Lets a closed journal be used again, without the commits of a damaged or missing write-ahead
/// log, and without the plain data of its predecessor. A damaged log stays as `PATH-wal.damaged`.
///
/// @returns  False if the file had no such loss.
[[nodiscard]] bool accept_loss(const std::string& path);

}  // namespace casty::sqlite
