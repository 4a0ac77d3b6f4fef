/// @file
/// Deprecated: include `casty/remote/events.hpp`.
#pragma once

#include "casty/remote/events.hpp"  // IWYU pragma: export
