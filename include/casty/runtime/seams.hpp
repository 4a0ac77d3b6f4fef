/// @file
/// Deprecated: include `casty/runtime/platform.hpp`.
#pragma once

#include "casty/runtime/platform.hpp"  // IWYU pragma: export
