/// @file
/// Copies a damaged inbox to a new file. All streams share its rows, but a lost row concerns few.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <utility>

#include "persistence/sqlite/stream_rows.hpp"

namespace casty::sqlite {

/// Replaces the inbox of `made`, whose catalog has this head and these rows. The records of a lost
/// row become gaps.
///
/// @returns  The streams that may have such a gap, or may lack their end. Each other stream has
///           left the inbox behind the lost rows, or continues there where it has ended before.
[[nodiscard]] std::set<std::int64_t> repair_inbox(
    database& damaged, database& made, const head_row& head,
    std::span<const std::pair<std::int64_t, catalog_row>> catalog);

}  // namespace casty::sqlite
