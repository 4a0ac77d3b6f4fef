/// @file
/// Maps the requests of HTTP to the page, the health checks, the metrics and the views.
#pragma once

#include "observe/access.hpp"
#include "observe/inspector.hpp"

namespace casty::observe {

/// @param views  Outlives the threads that call the handler.
[[nodiscard]] http_handler routes_to(inspector& views, const access_rules& rules);

}  // namespace casty::observe
