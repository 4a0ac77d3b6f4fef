/// @file
/// The responses of the gateway, and its errors as `application/problem+json` (RFC 9457).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "casty/core/error.hpp"

namespace casty::http {

struct response {
  unsigned status = 200;
  std::string body = {};                 // JSON; a problem from 400 on
  std::string_view allowed_method = {};  // for 405
};

struct problem {
  unsigned status;
  std::string_view code;
  std::string detail;
  bool may_be_applied = false;
  std::optional<std::string> pointer = {};
  std::string reason = {};  // of a rejection, in JSON
};

[[nodiscard]] response response_of(const problem& found);
/// It has a fixed text, because the error may name a node, or repeat the text of an exception.
[[nodiscard]] problem problem_of_ask(const error& failed);
/// The gateway has reached a limit, and has not read the request.
[[nodiscard]] problem busy_problem(std::string detail);

}  // namespace casty::http
