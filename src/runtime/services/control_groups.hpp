/// @file
/// The control groups of this process, and the memory that they allow.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace casty::detail {

enum class cgroup_version : std::uint8_t { one, two };

struct control_group {
  std::string folder;
  cgroup_version version = cgroup_version::two;
};

/// The groups that may limit this process through a controller, including their visible ancestors.
///
/// @param root  The folder that contains `proc` and the mounts; empty for the real ones.
[[nodiscard]] std::vector<control_group> control_groups(const std::string& root,
                                                        const std::string& controller);

/// The bytes of the machine's memory, or the smallest limit of a control group if that is less.
[[nodiscard]] std::int64_t usable_memory(const std::string& root);

}  // namespace casty::detail
