/// @file
/// Warns about the input that only a gateway without `is_strict` accepts.
#pragma once

#include <set>
#include <span>
#include <string>
#include <utility>

#include "casty/runtime/log.hpp"
#include "http/admission.hpp"
#include "wire/json_reader.hpp"

namespace casty::http {

/// Writes one warning for each field of a route, and one for its path.
///
/// @thread  That of the gateway.
class doubt_log {
 public:
  explicit doubt_log(logger log) noexcept : log_(std::move(log)) {}

  void note(const admitted_request& request, std::span<const wire::doubtful_field> fields);

 private:
  logger log_;
  std::set<std::pair<const route*, std::string>> logged_;  // the path has an empty name
};

}  // namespace casty::http
