/// @file
/// Deprecated: include `casty/cluster.hpp`.
#pragma once

#include "casty/remote/detail/message_codec.hpp"  // IWYU pragma: export
