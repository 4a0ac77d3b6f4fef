/// @file
/// The meaning of requests: their access, their route, their ask, and the response to its end. It
/// knows no socket.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "http/admission.hpp"
#include "http/event_streams.hpp"
#include "http/problems.hpp"
#include "http/route_registry.hpp"
#include "observe/access.hpp"
#include "runtime/services/measures.hpp"

namespace casty::http {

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
  ///
  /// @param reserve  Charges the bytes of the decoded message; false if they exceed the budget.
  [[nodiscard]] std::optional<response> send(const admitted_request& request, std::string_view body,
                                             const detail::http_answer& answer,
                                             const std::function<bool(std::size_t)>& reserve);
  /// Returns a subscription, whose destruction ends the events, or the response that refuses it.
  [[nodiscard]] std::variant<std::shared_ptr<void>, response> open_stream(
      const admitted_request& request, const observe::http_responder& responder);
  [[nodiscard]] response respond(const admitted_request& request, const ask_outcome& outcome);

 private:
  /// @throws  `json_error`.
  [[nodiscard]] static wire::request_bytes fields_of(const admitted_request& request,
                                                     std::string_view body);
  [[nodiscard]] response description_for(const request_head& head) const;
  [[nodiscard]] response response_to_reply(const admitted_request& request, std::string_view reply);
  /// Call it in a handler of the exception.
  [[nodiscard]] response not_sent(const admitted_request& request);
  [[nodiscard]] response failed(const admitted_request& request, const error& failure);
  void log_failure(const admitted_request& request, const error& failure, unsigned status);

  actor_system& system_;
  http_options options_;
  observe::access_rules rules_;
  route_registry routes_;
  std::map<std::pair<const route*, errc>, detail::log_limit> failure_logs_;
  event_streams streams_;
};

}  // namespace casty::http
