/// @file
/// Validates UTF-8, and detects control characters.
#pragma once

#include <cstddef>
#include <string_view>

namespace ledger {

/// The length in bytes of the first character of `text`, or 0 if `text` does not begin with valid
/// UTF-8. Overlong forms, surrogates and values above U+10FFFF are invalid.
[[nodiscard]] std::size_t character_bytes(std::string_view text) noexcept;

[[nodiscard]] bool is_ascii(std::string_view text) noexcept;

[[nodiscard]] bool is_utf8(std::string_view text) noexcept;

/// True if the first character of `text` is in U+0000–U+001F, U+007F, or U+0080–U+009F. `text` must
/// be UTF-8.
[[nodiscard]] bool begins_with_control(std::string_view text) noexcept;

/// @param text  UTF-8.
[[nodiscard]] bool contains_control(std::string_view text) noexcept;

}  // namespace ledger
