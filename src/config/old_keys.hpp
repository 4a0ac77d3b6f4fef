/// @file
/// The keys of the Python library that have another name here, or no counterpart.
#pragma once

#include <array>
#include <string_view>

#include "casty/core/mailbox.hpp"

namespace casty::detail {

struct renamed_key {
  std::string_view key;
  std::string_view old_key;
};
inline constexpr std::array renamed_keys{
    renamed_key{"overflow", "strategy"},
    renamed_key{"interval_seconds", "interval"},
    renamed_key{"ack_timeout_seconds", "ack_timeout"},
};

/// Returns the meaning of a value under the name that its key has in the file.
template <class Enum>
constexpr Enum meaning_of(std::string_view /*key*/, Enum value) noexcept {
  return value;
}
constexpr overflow meaning_of(std::string_view key, overflow value) noexcept {
  return key == "strategy" && value == overflow::backpressure ? overflow::throw_error : value;
}

/// Such a key gives a warning.
struct ignored_key {
  std::string_view table;
  std::string_view key;
  std::string_view reason;
};
inline constexpr std::array ignored_keys{
    ignored_key{"cluster.heartbeat", "availability_check_interval",
                "'interval_seconds' and [cluster.failure_detector] determine the detection"},
};

}  // namespace casty::detail
