/// @file
/// The parts of an error: its text without the prefix, and its facts.
#pragma once

#include <string_view>

#include "casty/core/error.hpp"

namespace casty::detail {

/// Returns DETAIL of "casty: CODE: DETAIL".
[[nodiscard]] inline std::string_view detail_of(const error& failure) noexcept {
  std::string_view text = failure.what();
  for (int part = 0; part < 2 && text.find(": ") != std::string_view::npos; ++part) {
    text.remove_prefix(text.find(": ") + 2);
  }
  return text;
}

/// Like `detail_of`, but empty for an error without a detail.
[[nodiscard]] inline std::string_view text_after_code(const error& failure) noexcept {
  const std::string_view detail = detail_of(failure);
  return failure.what() + std::string_view("casty: ").size() == detail.data() ? "" : detail;
}

struct error_access {
  [[nodiscard]] static failure_facts facts_of(const error& failure) noexcept {
    return failure.facts_;
  }
  [[nodiscard]] static error make(errc code, failure_facts facts,
                                  std::string_view detail = {}) noexcept {
    error made(code, detail);
    made.facts_ = facts;
    return made;
  }
};

/// Only the error of an ask has facts.
[[nodiscard]] inline failure_facts facts_of(const error& failure) noexcept {
  return error_access::facts_of(failure);
}

}  // namespace casty::detail
