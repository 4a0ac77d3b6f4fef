/// @file
/// Recognizes the schemas of times that differ between standard libraries.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "casty/wire/detail/times.hpp"

namespace casty::wire {

/// The form of a single duration or time point, if it differs between standard libraries.
[[nodiscard]] std::optional<detail::time_form> time_form_in(std::string_view description) noexcept;

/// Replaces the forms of libc++ with the forms of libstdc++.
[[nodiscard]] std::string with_common_times(std::string_view description);

}  // namespace casty::wire
