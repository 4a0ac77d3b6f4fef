/// @file
/// Warns about events, states and messages that an earlier release has stored without their fields.
#pragma once

#include <string_view>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/log.hpp"
#include "casty/wire/detail/lost_fields.hpp"

namespace casty::detail {

/// @param lost  The struct in `type` that lacks its fields; it may be that type itself.
void warn_of_lost_fields(const logger& log, std::string_view entity, std::string_view type,
                         std::string_view lost);

/// Belongs to one recovery or projection, and warns once for each event type.
class lost_fields_log {
 public:
  /// Returns the result of `handle`, which decodes and handles an event. The default values can
  /// make a handler throw, so the warning is also logged then.
  template <class Handle>
  auto watch(const logger& log, std::string_view entity, stored_type type, const Handle& handle) {
    const wire::detail::lost_fields_watch lost;
    try {
      auto outcome = handle();
      report(log, entity, type, lost.found());
      return outcome;
    } catch (...) {
      report(log, entity, type, lost.found());
      throw;
    }
  }

 private:
  void report(const logger& log, std::string_view entity, stored_type type, std::string_view lost);

  std::vector<stored_type> logged_;
};

}  // namespace casty::detail
