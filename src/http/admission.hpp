/// @file
/// Checks the head of a request against its route: the path, the method, the query and the headers.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "http/preconditions.hpp"
#include "http/route_registry.hpp"
#include "observe/http_message.hpp"
#include "wire/json_query.hpp"

namespace casty::http {

using request_head = observe::request_head;

/// A request whose head is accepted.
struct admitted_request {
  std::shared_ptr<const route> to;
  std::string id;
  detail::request_key key = {};
  bool is_get = false;  // also for HEAD, and for a stream
  bool is_stream = false;
  std::vector<wire::query_parameter> parameters = {};  // of a GET
  preconditions conditions = {};
  std::string caller_name = {};  // empty unless the message has a `casty::caller`
};

/// Returns the request, or the response that refuses it.
[[nodiscard]] std::variant<admitted_request, response> admit_to_route(const request_head& head,
                                                                      const route_registry& routes,
                                                                      const http_options& options);

/// Refuses a GET with a body. The head cannot decide that, because some proxies give each request a
/// chunked body, which may be empty.
[[nodiscard]] std::optional<response> refusal_of_body(const admitted_request& request,
                                                      std::string_view body);

[[nodiscard]] bool is_get_or_head(const request_head& head) noexcept;
/// @param allowed  A literal, for the header `Allow`.
[[nodiscard]] response method_refusal(std::string_view allowed, const std::string& cause = {});

}  // namespace casty::http
