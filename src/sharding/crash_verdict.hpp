/// @file
/// Recognizes the failure of a request that casty has given up because it seems to crash nodes.
#pragma once

#include <string_view>

#include "casty/core/error.hpp"

namespace casty::sharding {

/// The reason of such a failure, after the number of crashes. It has no code of its own.
inline constexpr std::string_view crash_verdict =
    " owners have crashed during this request, so it is not retried; it may have been applied";

[[nodiscard]] inline bool is_crash_verdict(const error& failure) noexcept {
  return failure.code() == errc::unavailable &&
         std::string_view(failure.what()).ends_with(crash_verdict);
}

}  // namespace casty::sharding
