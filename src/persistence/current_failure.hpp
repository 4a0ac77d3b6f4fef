/// @file
/// The exception that is being handled, as a `journal_status`.
#pragma once

#include <exception>
#include <string>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/detail/exception_text.hpp"
#include "core/error_detail.hpp"

namespace casty::detail {

/// Call it in a `catch` block.
[[nodiscard]] inline journal_status current_failure() {
  try {
    throw;
  } catch (const error& failed) {
    const auto prefix_size = static_cast<std::size_t>(detail_of(failed).data() - failed.what());
    return {failed.code(), text_of_current_exception().substr(prefix_size)};
  } catch (const std::exception&) {
    return {errc::unavailable, text_of_current_exception()};
  } catch (...) {
    return {errc::unavailable, "an unknown exception"};
  }
}

}  // namespace casty::detail
