/// @file
/// The labels of snapshots that have no data of their own.
#pragma once

#include <string_view>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

inline constexpr std::string_view cache_prefix = "casty.cache/";  // see snapshot_cache.hpp
inline constexpr std::string_view walk_position_name = "casty.walk_position";
inline constexpr std::string_view encrypted_replies_name = "casty.replies";  // see reply_slots.hpp

/// All events behind such a snapshot exist, so it deletes no information when it replaces another.
/// Replaced replies need no purge either, because they are unreadable without their events.
[[nodiscard]] inline bool is_derived_snapshot(const stored_value& state) noexcept {
  const std::string_view name = state.type.label().name;
  return name.starts_with(cache_prefix) || name == walk_position_name ||
         name == encrypted_replies_name;
}

}  // namespace casty::detail
