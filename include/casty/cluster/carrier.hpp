/// @file
/// Deprecated: include `casty/cluster.hpp`.
#pragma once

#include "casty/remote/detail/ref_resolver.hpp"  // IWYU pragma: export
