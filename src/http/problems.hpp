/// @file
/// The responses of the gateway, and its errors as `application/problem+json` (RFC 9457).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "casty/core/error.hpp"
#include "observe/http_message.hpp"

namespace casty::detail {
struct system_services;
}  // namespace casty::detail

namespace casty::http {

using response = observe::http_response;

/// Invariant: a problem with the status 503 was not applied, because clients and proxies retry
/// that status by themselves.
struct problem {
  unsigned status;
  std::string_view code;
  std::string detail;
  bool may_be_applied = false;
  std::optional<std::string> pointer = {};
  std::string reason = {};                // of a rejection, in JSON
  std::uint64_t retry_after_seconds = 1;  // for 503
};

enum class ask_kind : std::uint8_t {
  plain,
  retried,  // with `exactly_once` or `once_for`
};

[[nodiscard]] response response_of(const problem& found);
/// The status is 503 if the request was certainly not applied, 504 if a retry with its key may
/// succeed, and otherwise 500 or 422. The text is fixed, because the error may name a node, or
/// repeat the text of an exception.
[[nodiscard]] problem problem_of_ask(const error& failed, ask_kind kind);
/// A 503 if the system would not send an ask now. Later, the error would not prove that.
[[nodiscard]] std::optional<problem> refusal_before_ask(const detail::system_services* system);
/// The gateway has reached a limit, and has not sent the request to its entity.
[[nodiscard]] problem busy_problem(std::string detail);

}  // namespace casty::http
