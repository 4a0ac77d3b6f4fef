/// @file
/// `casty entity --send`: sends a message in JSON to an entity, and prints its reply.
#pragma once

#include <string>

#include "arguments.hpp"

namespace tool {

/// Returns the exit status.
///
/// @param confirm  Throws unless the operator agrees.
[[nodiscard]] int send_message(const arguments& asked,
                               void (*confirm)(const arguments& asked, const std::string& plan));

}  // namespace tool
