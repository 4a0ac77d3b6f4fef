/// @file
/// The callers that a trusted proxy names in a header, and the routes that may receive them.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "casty/http/gateway.hpp"
#include "http/route_table.hpp"

namespace casty::http {

/// @throws  `casty::error` with bad_argument unless `name` is empty, or can be `caller_header`.
void check_caller_header(std::string_view name);

/// @throws  `casty::error` with bad_argument if the request has a `casty::caller` that this gateway
///          cannot fill, or that a client could choose.
void check_caller_fields(const route& added, const http_options& options);

/// @param values  Of each line of the header `caller_header`.
/// @throws  `problem` with 401 unless they are exactly one valid name.
[[nodiscard]] std::string caller_in(std::span<const std::string> values,
                                    const http_options& options);

}  // namespace casty::http
