/// @file
/// `casty dump`: prints the events or the states of a type as JSON lines.
#pragma once

#include "arguments.hpp"

namespace tool {

/// Returns the exit status.
[[nodiscard]] int dump_type(const arguments& asked);

}  // namespace tool
