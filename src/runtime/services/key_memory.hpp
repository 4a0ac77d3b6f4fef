/// @file
/// The memory that the idempotency keys of a node take, and its limit.
#pragma once

#include <cstdint>
#include <string>

#include "runtime/services/system_services.hpp"

namespace casty::detail {

/// The `usable_memory` of this process at the first call.
[[nodiscard]] std::int64_t memory_limit();

struct key_memory {
  std::int64_t bytes = 0;
  std::string largest_type;

  /// A quarter leaves time to act, and room for the keys of a member that fails.
  [[nodiscard]] bool is_large() const { return bytes >= memory_limit() / 4; }
};
[[nodiscard]] key_memory key_memory_of(const system_measures& measures);

/// Adds a change to the meter of a type. Logs a warning when the keys of the node first take a
/// quarter of its memory. While they take half, `has_too_many_keys` refuses new ones.
///
/// @thread  Any.
void count_keys(system_services& system, entity_meter& meter, std::int64_t keys,
                std::int64_t bytes) noexcept;

}  // namespace casty::detail
