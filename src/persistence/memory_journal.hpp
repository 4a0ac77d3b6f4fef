/// @file
/// Access to the content of an `in_memory_journal`, for the simulation and for tests. Each function
/// throws `casty::error` with bad_argument for another kind of journal.
#pragma once

#include <optional>
#include <string>

#include "casty/persistence/journal.hpp"
#include "persistence/streams/memory_streams.hpp"

namespace casty::detail {

[[nodiscard]] streams::memory_streams& streams_in_memory(const journal& original);

/// See `streams::name_finder`.
[[nodiscard]] std::optional<std::string> name_in_memory_after(const journal& original,
                                                              const std::string& previous);

/// A new journal with the same events, snapshots and writers, but without streams.
[[nodiscard]] journal copy_in_memory(const journal& original);

}  // namespace casty::detail
