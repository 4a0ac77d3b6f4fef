/// @file
/// `unreadable_snapshot`: the reason why an entity cannot use its newest snapshot.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "casty/core/error.hpp"
#include "casty/runtime/log.hpp"

namespace casty::detail {

/// Thrown and caught within the recovery of an entity.
struct unreadable_snapshot {
  std::uint64_t sequence = 0;  // 0: the journal has reported damage instead of the snapshot
  errc code = errc::corrupt;
  std::string reason;

  /// Call it while an exception is handled.
  [[nodiscard]] static unreadable_snapshot from_current_exception(std::uint64_t sequence);

  void log_ignored(const logger& log, std::string_view entity) const;
  [[noreturn]] void throw_without_events(std::string_view entity) const;
};

}  // namespace casty::detail
