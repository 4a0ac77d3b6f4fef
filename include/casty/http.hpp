/// @file
/// Typed HTTP and JSON for entities. Link with casty-http.
#pragma once

#include "casty/wire/detail/requirements.hpp"

#ifdef CASTY_REQUIREMENTS_MET

#include "casty/http/gateway.hpp"  // IWYU pragma: export

#endif
