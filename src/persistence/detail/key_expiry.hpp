/// @file
/// Carries the time until an entity can take a new key, in the reason of the failure `full`.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "casty/core/error.hpp"

namespace casty::detail {

/// Nodes exchange this text. It is too long to fit into the entity id that an error shows.
inline constexpr std::string_view key_expiry_words =
    "; see keep_keys_for, by which none of these keys expires within the next ";

[[nodiscard]] inline std::string text_of_key_expiry(std::int64_t seconds) {
  return std::string(key_expiry_words) + std::to_string(seconds) + " s";
}

/// In seconds. Nothing if the failure has another cause.
[[nodiscard]] inline std::optional<std::uint32_t> key_expiry_in(const error& failure) noexcept {
  std::string_view text = failure.what();
  const std::size_t at = text.rfind(key_expiry_words);
  if (failure.code() != errc::full || at == std::string_view::npos) {
    return std::nullopt;
  }
  text.remove_prefix(at + key_expiry_words.size());
  std::uint32_t seconds = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), seconds);
  return read.ec == std::errc{} ? std::optional(seconds) : std::nullopt;
}

}  // namespace casty::detail
