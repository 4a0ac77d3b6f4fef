/// @file
/// Lets a failed `CASTY_CHECK` fail one seed of a program with planted bugs, not its process.
#pragma once

#include <stdexcept>
#include <string>

#include "core/check.hpp"

namespace support {

struct failed_check : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Calls `run`, on one thread.
///
/// @throws  What `run` throws. Otherwise `failed_check` with the first rule that did not hold.
template <class Run>
void with_checks(const Run& run) {
  static const char* first_rule = nullptr;
  first_rule = nullptr;
  casty::detail::on_failed_check(
      [](const char* rule) { first_rule = first_rule == nullptr ? rule : first_rule; });
  try {
    (void)run();
  } catch (...) {
    casty::detail::on_failed_check(nullptr);
    throw;
  }
  casty::detail::on_failed_check(nullptr);
  if (first_rule != nullptr) {
    throw failed_check(std::string("an invariant does not hold: ") + first_rule);
  }
}

}  // namespace support
