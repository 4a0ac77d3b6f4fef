/// @file
/// The text of an error without its prefix, for errors that contain other errors.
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

}  // namespace casty::detail
