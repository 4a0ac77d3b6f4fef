/// @file
/// An entity's refusal of a request number, and its encoding as the error of an attempt.
#pragma once

#include <cstdint>
#include <optional>

#include "casty/core/error.hpp"

namespace casty::detail {

/// An entity refuses a number that an earlier cluster may have used. The value names the attempts
/// that were certainly not applied.
enum class number_refusal : std::uint8_t { this_attempt, all_attempts };

/// Earlier releases expect these codes, which have another meaning for users.
[[nodiscard]] constexpr errc encode_refusal(number_refusal refusal) noexcept {
  return refusal == number_refusal::this_attempt ? errc::conflict : errc::bad_argument;
}

[[nodiscard]] constexpr std::optional<number_refusal> decode_refusal(errc failure) noexcept {
  if (failure == encode_refusal(number_refusal::this_attempt)) {
    return number_refusal::this_attempt;
  }
  if (failure == encode_refusal(number_refusal::all_attempts)) {
    return number_refusal::all_attempts;
  }
  return std::nullopt;
}

/// The code for a command that has failed. Its sender must not take it for a refused number, and
/// send the command again with a new number.
[[nodiscard]] constexpr errc encode_command_failure(errc failure) noexcept {
  return decode_refusal(failure) ? errc::handler_failed : failure;
}

}  // namespace casty::detail
