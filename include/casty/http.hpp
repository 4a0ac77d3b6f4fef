/// @file
/// Typed HTTP and JSON for entities. Link with casty-http.
#pragma once

#include "casty/http/gateway.hpp"  // IWYU pragma: export
