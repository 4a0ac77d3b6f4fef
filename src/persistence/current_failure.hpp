/// @file
/// The exception that is being handled, as a `journal_status`.
#pragma once

#include <exception>
#include <string>

#include "casty/persistence/journal.hpp"
#include "core/error_detail.hpp"

namespace casty::detail {

/// Call it in a `catch` block.
[[nodiscard]] inline journal_status current_failure() {
  try {
    throw;
  } catch (const error& failed) {
    return {failed.code(), std::string(detail_of(failed))};
  } catch (const std::exception& failed) {
    return {errc::unavailable, failed.what()};
  } catch (...) {
    return {errc::unavailable, "an unknown exception"};
  }
}

}  // namespace casty::detail
