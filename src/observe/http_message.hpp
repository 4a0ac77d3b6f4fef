/// @file
/// The requests and responses that the HTTP server exchanges with its service.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace casty::observe {

/// The parts of a request that decide about its access.
struct http_request {
  std::string target;
  std::string host;  // of an absolute target, or else the header; empty if it is missing
  std::string authorization;
};

/// A missing header is empty. If a list has several lines, they are joined with commas.
struct request_head {
  std::string method;
  http_request access;
  std::string content_type;
  std::vector<std::string> keys;  // each `Idempotency-Key`
  std::string accept = {};
  std::string if_match = {};
  std::string if_none_match = {};
  std::vector<std::string> callers = {};  // each line of `http_server_options::caller_header`
  bool has_body = false;                  // it is chunked, or its length is not 0
};

/// The server adds `Date` and the framing. It omits the body for HEAD, 204 and 304.
struct http_response {
  unsigned status = 200;
  std::string body = {};
  std::string_view content_type = {};    // empty: the server's default for this status
  std::string_view allowed_method = {};  // for 405
  std::string_view cache_control = "no-store";
  std::string headers = {};  // further lines, each of which ends with CR LF
};

/// A complete server-sent event. Streams that share it count it once in the memory budget.
using stream_event = std::shared_ptr<const std::string>;

class http_mailbox;

/// Responds to one request. Its calls do not block, and do nothing once the connection is closed.
///
/// @thread  Any. It may outlive its server.
struct http_responder {
  /// Call it at most once. A stream has its status already, so it ends after its last event.
  void respond(http_response response) const;
  /// Only for a stream. The event replaces an earlier one that still waits to be written.
  void push(stream_event event) const;
  /// Runs `work` on the server's thread, even if the connection is closed. A stopped server drops
  /// it.
  void post(std::function<void()> work) const;

  std::shared_ptr<http_mailbox> mailbox;
  std::uint64_t connection = 0;
};

}  // namespace casty::observe
