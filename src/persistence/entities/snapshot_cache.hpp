/// @file
/// The labels of snapshots that are only a cache.
///
/// A snapshot keeps the result of the event handlers that made it. So a default snapshot has the
/// program in its name: "casty.cache/PROGRAM/STATE". Each other program takes it for one of another
/// type, and replays the events. Earlier releases do that, too.
#pragma once

#include <optional>
#include <string_view>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// The label for this version of the program, and for this build of it.
[[nodiscard]] stored_type cache_label(const stored_type& state, std::string_view version);
/// The label of the state in a cache of any program. Empty for another snapshot.
[[nodiscard]] std::optional<stored_type> state_in_cache(const stored_type& snapshot);

}  // namespace casty::detail
