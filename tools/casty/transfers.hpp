/// @file
/// The commands `casty cluster export`, `import`, `resume` and `status`.
#pragma once

#include <string>

#include "arguments.hpp"

namespace tool {

/// Begins a transfer in the node, or follows the same one. Returns the exit status at its end.
[[nodiscard]] int run_transfer(const arguments& asked);
[[nodiscard]] int show_status(const arguments& asked);
/// Returns the effect of `run_drop`, for its confirmation. Throws if the node would refuse it.
[[nodiscard]] std::string plan_drop(const arguments& asked);
[[nodiscard]] int run_drop(const arguments& asked);

}  // namespace tool
