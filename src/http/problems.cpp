#include "http/problems.hpp"

#include <utility>

#include "casty/sharding/detail/entity_ask.hpp"
#include "core/check.hpp"
#include "core/errc_traits.hpp"
#include "core/error_detail.hpp"
#include "runtime/services/system_services.hpp"
#include "wire/json_scalars.hpp"

namespace casty::http {

namespace {

constexpr const char* unknown_outcome_text =
    "the outcome is unknown; repeat the request only if it had an Idempotency-Key, with that key";

constexpr const char* failed_request_text =
    "the request has failed; the log of the gateway has the reason";

// A shard gives `overloaded` only to the original ask, never to a `reply_to` that was passed on,
// and that code ends a retried request only in its first attempt. An attempt that meets a full
// mailbox is retried, so such a request fails with `mailbox_full` only before its first attempt.
bool is_certain_refusal(const error& failed, ask_kind kind) {
  return failed.code() == errc::overloaded ||
         (failed.code() == errc::mailbox_full && kind == ask_kind::retried) ||
         detail::facts_of(failed).is_unapplied;
}

problem problem_of_refusal(const error& failed) {
  problem made{503, to_string(failed.code()),
               "the entity cannot take the request now; repeat it later"};
  if (const detail::failure_facts facts = detail::facts_of(failed);
      facts.cause == detail::failure_cause::key_limit) {
    made.detail = "the entity cannot store another Idempotency-Key until an earlier one expires";
    made.retry_after_seconds += facts.retry_after_seconds;  // they are rounded down
  }
  return made;
}

}  // namespace

response response_of(const problem& found) {
  CASTY_CHECK(found.status != 503 || !found.may_be_applied, "a request with 503 was not applied");
  std::string body = R"({"status":)" + std::to_string(found.status);
  body += R"(,"code":)" + wire::in_quotes(found.code);
  body += R"(,"detail":)" + wire::in_quotes(found.detail);
  body += found.pointer ? R"(,"pointer":)" + wire::in_quotes(*found.pointer) : "";
  body += found.reason.empty() ? "" : R"(,"reason":)" + found.reason;
  body += found.may_be_applied ? R"(,"may_be_applied":true})" : R"(,"may_be_applied":false})";
  response made{found.status, std::move(body)};
  if (found.status == 503) {
    made.headers = "Retry-After: " + std::to_string(found.retry_after_seconds) + "\r\n";
  }
  return made;
}

problem problem_of_ask(const error& failed, ask_kind kind) {
  if (detail::facts_of(failed).cause == detail::failure_cause::given) {
    return {500, to_string(failed.code()), failed_request_text, true};
  }
  if (is_certain_refusal(failed, kind)) {
    return problem_of_refusal(failed);
  }
  const errc failure = failed.code();
  const std::string_view code = to_string(failure);
  // Callers with a key retry a 504, and each retry would crash further nodes.
  if (detail::facts_of(failed).cause == detail::failure_cause::crashes_owner) {
    return {500, code, "the request seems to crash the node of its entity; do not repeat it", true};
  }
  switch (failure) {
    case errc::key_reused:
      return {422, code, "the Idempotency-Key was used for another request"};
    case errc::mailbox_full:
    case errc::full:
    case errc::unavailable:
    case errc::dead_target:
    case errc::persist_failed:
    case errc::system_terminated:
    case errc::timeout:
      return {504, code, unknown_outcome_text, true};
    case errc::start_failed:
      return {504, code, "the entity cannot start; casty entity --show has the reason", true};
    default:
      // The error of a plain ask may come from an actor to which the entity has passed it on. The
      // gateway also uses bad_argument for an unknown exception, whose effect it cannot tell.
      return {500, code, failed_request_text,
              detail::traits_of(failure).may_be_applied || kind == ask_kind::plain ||
                  failure == errc::bad_argument};
  }
}

std::optional<problem> refusal_before_ask(const detail::system_services* system) {
  const errc refusal = detail::refusal_at_once(system);
  if (refusal == errc{} && system->measures.awaits_cluster) {
    return problem{503, to_string(errc::unavailable), "this node has not joined its cluster"};
  }
  if (refusal == errc{}) {
    return std::nullopt;
  }
  return problem{503, to_string(refusal),
                 refusal == errc::system_terminated ? "the gateway is terminating"
                                                    : "the gateway has too many open requests"};
}

problem busy_problem(std::string detail) { return {503, "overloaded", std::move(detail)}; }

}  // namespace casty::http
