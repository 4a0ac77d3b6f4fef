/// @file
/// Checks an option or an argument of the user.
#pragma once

#include <string>

#include "casty/core/error.hpp"

namespace casty {

/// The caller builds the text in any case, so this is not for the path of messages.
///
/// @throws  `casty::error` with bad_argument.
inline void reject_if(bool is_wrong, const std::string& text) {
  if (is_wrong) {
    throw error(errc::bad_argument, text);
  }
}

}  // namespace casty
