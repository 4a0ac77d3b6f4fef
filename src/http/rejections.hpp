/// @file
/// The HTTP statuses that a program chooses for the reasons of its rejections.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "http/named_schemas.hpp"
#include "http/route_table.hpp"

namespace casty::http {

/// @param routes  Of one call of `expose`.
/// @throws  `casty::error` with bad_argument for a reason that is unknown or listed twice, and for
///          a status that is not allowed.
void check_statuses(std::span<const rejection_status> statuses, std::span<const route> routes);

/// @param reason  The JSON that the gateway has written for the reason.
[[nodiscard]] unsigned status_of_rejection(const route& rejecting, std::string_view reason);

/// The statuses that the route's rejections can have, each with the JSON Schema of its reasons.
[[nodiscard]] std::map<unsigned, std::string> rejection_schemas_of(const route& described,
                                                                   const json_options& options,
                                                                   named_schemas& named);

}  // namespace casty::http
