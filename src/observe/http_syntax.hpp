/// @file
/// Checks and reads the head of a request, and writes the head of a response (RFC 9110 and 9112).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <boost/beast/http/message.hpp>

#include "observe/http_server.hpp"

namespace casty::observe {

/// Fills `head`, whose `has_body` is set already, and reuses its memory. Refuses ambiguous requests
/// that the parser of Beast accepts.
[[nodiscard]] std::optional<http_refusal> read_head(
    const boost::beast::http::request_header<>& header, const http_server_options& options,
    request_head& head);

/// Such as "Sun, 06 Nov 1994 08:49:37 GMT", in each locale.
[[nodiscard]] std::string http_date(duration wall_time);

struct response_framing {
  enum class ending : std::uint8_t { length, last_chunk, close };

  ending end = ending::length;
  bool keeps_alive = false;
  bool omits_body = false;
};

[[nodiscard]] std::string response_text(const http_response& response, response_framing framing,
                                        const http_server_options& options, std::string_view date);

}  // namespace casty::observe
