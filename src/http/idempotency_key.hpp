/// @file
/// Parses the header `Idempotency-Key`.
#pragma once

#include <string_view>

#include "casty/core/detail/identified_request.hpp"

namespace casty::http {

/// The draft of the IETF puts the key in quotes, and most clients do not. A value that does not
/// begin with a quote is the key itself. A quoted value is a string with parameters, as in RFC
/// 8941. Entities store the result, so another result for the same value would apply retries twice.
///
/// @throws  `problem` with 400.
[[nodiscard]] detail::request_key key_of_header(std::string_view value);

/// The key under which an entity remembers the `key` of one user. It differs from the keys of all
/// other users, and from each result of `key_of_header`. Entities store it, so it never changes.
///
/// @param user  1 to 255 bytes.
[[nodiscard]] detail::request_key key_of_user(const detail::request_key& key,
                                              std::string_view user);

}  // namespace casty::http
