/// @file
/// The text of an exception with its causes, for logs and errors.
#pragma once

#include <exception>
#include <string>

namespace casty::detail {

/// The result of `what`, or the type of another exception. The causes that
/// `std::throw_with_nested` has attached follow: "cannot start: rates.csv is missing".
[[nodiscard]] std::string text_of_exception(const std::exception_ptr& failure);

/// The same for the exception that is being handled. Call it in a `catch` block.
[[nodiscard]] inline std::string text_of_current_exception() {
  return detail::text_of_exception(std::current_exception());
}

}  // namespace casty::detail
