#include "http/problems.hpp"

#include <utility>

#include "wire/json_scalars.hpp"

namespace casty::http {

response response_of(const problem& found) {
  std::string body = R"({"status":)" + std::to_string(found.status);
  body += R"(,"code":)" + wire::in_quotes(found.code);
  body += R"(,"detail":)" + wire::in_quotes(found.detail);
  body += found.pointer ? R"(,"pointer":)" + wire::in_quotes(*found.pointer) : "";
  body += found.reason.empty() ? "" : R"(,"reason":)" + found.reason;
  body += found.may_be_applied ? R"(,"may_be_applied":true})" : R"(,"may_be_applied":false})";
  return {found.status, std::move(body)};
}

// See docs/errors.md. After `start_failed`, an earlier attempt may have been applied.
problem problem_of_ask(errc failure) {
  const std::string_view code = to_string(failure);
  switch (failure) {
    case errc::key_reused:
      return {422, code, "the Idempotency-Key was used for another request"};
    case errc::overloaded:
    case errc::mailbox_full:
    case errc::full:
      return {503, code, "the entity cannot take the request now; repeat it later"};
    case errc::unavailable:
    case errc::dead_target:
    case errc::persist_failed:
    case errc::system_terminated:
      return {503, code, "the outcome is unknown; repeat the request with its Idempotency-Key",
              true};
    case errc::start_failed:
      return {503, code, "the entity cannot start; casty entity --show has the reason", true};
    case errc::timeout:
      return {504, code, "the outcome is unknown; repeat the request with its Idempotency-Key",
              true};
    case errc::handler_failed:
    case errc::not_event_sourced:
    case errc::unknown_type:
      return {500, code, "the request has failed; the log of the gateway has the reason"};
    default:
      return {500, code, "the request has failed; the log of the gateway has the reason", true};
  }
}

problem busy_problem(std::string detail) { return {503, "overloaded", std::move(detail)}; }

}  // namespace casty::http
