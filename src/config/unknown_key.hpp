/// @file
/// The error text for a key that `casty.toml` does not have.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace casty::detail {

/// Errors repeat only so much of a key or a value.
inline constexpr std::size_t shown_bytes_max = 200;

/// Names the nearest known key, or all of them if none is near. `path` is the key's table, as in
/// "cluster.gossip", or empty.
[[nodiscard]] std::string unknown_key(std::string_view path, std::string_view key,
                                      std::span<const std::string_view> known);

/// Whether `written` looks like a slip for `meant`. Names that differ only in digits do not.
[[nodiscard]] bool is_misspelling(std::string written, std::string meant);

}  // namespace casty::detail
