/// @file
/// The commands `casty cluster export`, `import`, `resume` and `status`.
#pragma once

#include "arguments.hpp"

namespace tool {

/// Begins a transfer in the node, or follows the same one. Returns the exit status at its end.
[[nodiscard]] int run_transfer(const arguments& asked);
[[nodiscard]] int show_status(const arguments& asked);

}  // namespace tool
