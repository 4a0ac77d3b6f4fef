/// @file
/// The number of processors that this process can keep busy.
#pragma once

#include <optional>
#include <string>

namespace casty::detail {

/// The smallest CPU quota of the control groups of this process and their ancestors, in processors
/// and rounded up. Nothing if there is no quota, or if it cannot be read.
///
/// @param root  The folder that contains `proc` and the mounts; empty for the real ones.
[[nodiscard]] std::optional<unsigned> processor_quota(const std::string& root);

/// The processors in the affinity mask of the calling thread, but not more than the quota. At least
/// 1.
[[nodiscard]] unsigned usable_processors(const std::string& root = {});

}  // namespace casty::detail
