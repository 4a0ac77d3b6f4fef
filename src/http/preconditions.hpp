/// @file
/// The `ETag` of a read, and the headers `If-Match` and `If-None-Match` (RFC 9110, section 13).
#pragma once

#include <string>
#include <string_view>

#include "http/problems.hpp"

namespace casty::http {

/// A missing header is empty.
struct preconditions {
  std::string if_match = {};
  std::string if_none_match = {};
};

/// Gives the successful response to a GET its ETag. Returns 304 or 412 if a condition is false.
///
/// @param varying_header  A header besides `Accept` on which the response depends, if any.
[[nodiscard]] response conditional_response(response success, const preconditions& conditions,
                                            std::string_view varying_header = {});

/// For a POST or a stream, neither of which has an ETag.
///
/// @throws  `problem` with 412 if the caller depends on a condition.
void refuse_preconditions(const preconditions& conditions);

}  // namespace casty::http
