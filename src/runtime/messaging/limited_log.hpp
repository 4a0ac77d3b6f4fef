/// @file
/// Limits the rate of a kind of log line, and later writes how many were left out.
#pragma once

#include <cstdint>
#include <string_view>

#include "runtime/services/system_services.hpp"

namespace casty::detail {

/// Counts a line. The count is written after `delay_ns`, or when the system terminates.
///
/// @param actor  The count names the actor of its first line. It may be null.
/// @thread       Any, like the next function.
void leave_out(system_services& system, const counted_line& line, std::int64_t delay_ns,
               const actor_handle& actor = {}) noexcept;

/// Counts a line with this text, for the interval of a `log_limit`.
void leave_out(system_services& system, log_level level, std::string_view text) noexcept;

/// Writes the line if the limit allows it, and otherwise counts it.
void log_limited(system_services& system, log_limit& limit, log_level level, std::string_view text,
                 logger::fields fields, std::string_view path = {}) noexcept;

}  // namespace casty::detail
