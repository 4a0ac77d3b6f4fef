/// @file
/// Checks of invariants: in debug and sanitizer builds, including their simulations.
#pragma once

#include <cassert>

/// Ends the process if `condition` does not hold. `rule` is the invariant in words.
#define CASTY_ASSERT(condition, rule) assert((condition) && (rule))
