/// @file
/// Deprecated: include `casty/core/pending_send.hpp`.
#pragma once

#include "casty/core/pending_send.hpp"  // IWYU pragma: export
