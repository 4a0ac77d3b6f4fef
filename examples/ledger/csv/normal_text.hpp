/// @file
/// Unicode normalization: gives texts that look the same the same bytes.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace ledger {

/// The limit of Unicode's stream-safe text (UAX 15). Sorting the marks takes quadratic time.
inline constexpr std::size_t combining_marks_max = 30;

/// The text in Normalization Form C, with these further changes:
///
/// - Each kind of space, such as a no-break space, becomes U+0020. Spaces at the ends are removed.
/// - Zero-width spaces, soft hyphens, byte order marks and marks of direction are removed.
///
/// @returns  Nothing if `text` is not UTF-8, or has more than `combining_marks_max` marks in a row.
[[nodiscard]] std::optional<std::string> normal_text(std::string_view text);

/// A quick check for the usual letters of the most common scripts. If it returns true,
/// the text is UTF-8, and `normal_text` would not change it.
[[nodiscard]] bool is_surely_normal(std::string_view text) noexcept;

}  // namespace ledger
