/// @file
/// Limits the rate of a kind of log line, and later writes how many were left out.
#pragma once

#include <cstdint>
#include <exception>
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

/// Writes the line if the limit allows it, or if its field `reason` is new to `logged_reasons`.
/// Otherwise counts it.
void log_limited(system_services& system, log_limit& limit, log_level level, std::string_view text,
                 logger::fields fields, std::string_view path = {}) noexcept;

/// Writes an error with the exception if `logged_reasons` admits it, and otherwise counts it.
void log_limited_exception(system_services& system, std::string_view text,
                           const std::exception_ptr& failure, std::string_view path) noexcept;

}  // namespace casty::detail
