/// @file
/// Parses the header `Idempotency-Key`.
#pragma once

#include <string_view>

#include "casty/core/detail/identified_request.hpp"

namespace casty::http {

/// The draft of the IETF puts the key in quotes, and most clients do not. A value that does not
/// begin with a quote is always the key itself.
///
/// @param is_structured  A quoted value is a string with parameters, as in RFC 8941. With false,
///                       only a pair of surrounding quotes is removed. Entities store the result,
///                       so another result for the same arguments would apply retries twice.
/// @throws  `problem` with 400.
[[nodiscard]] detail::request_key key_of_header(std::string_view value, bool is_structured);

}  // namespace casty::http
