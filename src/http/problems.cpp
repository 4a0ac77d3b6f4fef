#include "http/problems.hpp"

#include <utility>

#include "core/errc_traits.hpp"
#include "sharding/crash_verdict.hpp"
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

problem problem_of_ask(const error& failed) {
  constexpr const char* unknown_outcome =
      "the outcome is unknown; repeat the request only if it had an Idempotency-Key, with that key";
  const errc failure = failed.code();
  // The gateway also uses bad_argument for an unknown exception, whose effect it cannot tell.
  const bool may_be_applied =
      detail::traits_of(failure).may_be_applied || failure == errc::bad_argument;
  const auto make = [&](unsigned status, const char* text) {
    return problem{status, to_string(failure), text, may_be_applied};
  };
  // Clients and proxies retry a 503 by themselves, and each retry would crash further nodes.
  if (sharding::is_crash_verdict(failed)) {
    return make(500, "the request seems to crash the node of its entity; do not repeat it");
  }
  switch (failure) {
    case errc::key_reused:
      return make(422, "the Idempotency-Key was used for another request");
    case errc::overloaded:
    case errc::mailbox_full:
    case errc::full:
      return make(503, "the entity cannot take the request now; repeat it later");
    case errc::unavailable:
    case errc::dead_target:
    case errc::persist_failed:
    case errc::system_terminated:
      return make(503, unknown_outcome);
    case errc::start_failed:
      return make(503, "the entity cannot start; casty entity --show has the reason");
    case errc::timeout:
      return make(504, unknown_outcome);
    default:
      return make(500, "the request has failed; the log of the gateway has the reason");
  }
}

problem busy_problem(std::string detail) { return {503, "overloaded", std::move(detail)}; }

}  // namespace casty::http
