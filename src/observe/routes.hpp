/// @file
/// Maps the requests of HTTP to the page, the health checks, the metrics and the views.
#pragma once

#include <cstdint>
#include <memory>

#include "observe/access.hpp"
#include "observe/http_server.hpp"
#include "observe/inspector.hpp"

namespace casty::observe {

/// Starts the observer's server, which accepts only GET and HEAD.
///
/// @param views  Outlives `threads`.
/// @throws  `casty::error` with unavailable.
[[nodiscard]] std::shared_ptr<http_server> serve_routes(io_threads& threads, inspector& views,
                                                        const access_rules& rules,
                                                        std::uint16_t port);

}  // namespace casty::observe
