/// @file
/// The interface of journals that count their transactions, for metrics.
#pragma once

#include <cstdint>

namespace casty::detail {

/// @thread  Any.
class commit_counter {
 public:
  virtual ~commit_counter() = default;
  [[nodiscard]] virtual std::uint64_t commits() const noexcept = 0;
};

}  // namespace casty::detail
