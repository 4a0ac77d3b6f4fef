/// @file
/// The meaning of requests: their access, their route, their ask, and the response to its end. It
/// knows no socket.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "http/problems.hpp"
#include "http/route_table.hpp"
#include "observe/access.hpp"
#include "runtime/services/measures.hpp"

namespace casty::http {

struct request_head {
  std::string method;
  observe::http_request access;
  std::string content_type;
  std::vector<std::string> keys;  // each `Idempotency-Key`
};

/// A request whose head is accepted.
struct admitted_request {
  std::shared_ptr<const route> to;
  std::string id;
  detail::request_key key;
};

struct ask_outcome {
  std::uint64_t connection = 0;
  std::string reply = {};
  std::unique_ptr<const error> failure = {};
};

/// @thread  That of the gateway; any for `add` and `openapi`.
class dispatcher {
 public:
  /// @throws  Like `http_gateway`.
  dispatcher(actor_system& system, const http_options& options);

  [[nodiscard]] const std::string& address() const noexcept { return rules_.address(); }
  /// @throws  Like `http_gateway::expose`.
  void add(const std::vector<route>& routes);
  [[nodiscard]] std::string openapi() const;

  /// A response if the body is not needed.
  [[nodiscard]] std::variant<admitted_request, response> admit(const request_head& head) const;
  /// A response if the body is refused. Otherwise `answer` gets the end of the ask.
  [[nodiscard]] std::optional<response> send(const admitted_request& request, std::string_view body,
                                             const detail::http_answer& answer);
  [[nodiscard]] response respond(const admitted_request& request, const ask_outcome& outcome);

 private:
  [[nodiscard]] admitted_request checked(const request_head& head, std::string_view path) const;
  [[nodiscard]] response failed(const admitted_request& request, const error& failure);

  actor_system& system_;
  http_options options_;
  observe::access_rules rules_;
  detail::locked<std::shared_ptr<const route_table>> routes_;
  std::map<std::pair<const route*, errc>, detail::log_limit> failure_logs_;
};

}  // namespace casty::http
