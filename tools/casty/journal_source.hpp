/// @file
/// The journal that `casty journal` reads: that of a running program, or a closed file.
#pragma once

#include <functional>
#include <string>

#include <boost/json/object.hpp>

#include "arguments.hpp"

namespace tool {

/// Replies to a request of `observe/journal_views.hpp`, which has at least its `?`.
using journal_source = std::function<boost::json::object(const std::string& target)>;

/// @throws  `usage_error` and `std::runtime_error`, like the source.
[[nodiscard]] journal_source open_journal(const arguments& asked);

}  // namespace tool
