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

// Keys of the last release that a file must no longer have. The reason is the upgrade step.
inline constexpr std::array removed_keys{
    ignored_key{"system", "edition",
                "remove it, because casty is always safe, and see \"Before you update\" in the "
                "changelog for the options that it has set"},
    ignored_key{"system", "safe_defaults",
                "remove it, and see \"Before you update\" in the changelog for its keys"},
    ignored_key{"cluster", "waits_for_started", "remove it, because a node always waits"},
    ignored_key{"cluster", "started_after_seconds",
                "remove it, and call started() on each node after its last spawn"},
};

}  // namespace casty::detail
