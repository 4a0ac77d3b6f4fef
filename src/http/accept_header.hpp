/// @file
/// Chooses between JSON and a stream of server-sent events by the header `Accept` (RFC 9110,
/// section 12.5.1).
#pragma once

#include <cstdint>
#include <string_view>

namespace casty::http {

enum class accepted_content : std::uint8_t {
  json,            ///< The caller prefers JSON, or names neither type.
  stream_or_json,  ///< It prefers a stream.
  only_stream,
};

/// A stream never ends, so a wildcard does not select it. If the header names both types with equal
/// weights, the first one wins: generated clients list the types in the order of the OpenAPI text.
[[nodiscard]] accepted_content content_accepted_by(std::string_view accept);

}  // namespace casty::http
