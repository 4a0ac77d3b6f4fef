/// @file
/// Warns about decoded data. Values are also decoded outside of actor systems, where no log exists.
#pragma once

#include <string>
#include <string_view>

namespace casty::wire {

/// Writes `subject` and `statement` as one line to stderr, once for each `statement`.
void warn_once(std::string_view subject, const std::string& statement);

}  // namespace casty::wire
