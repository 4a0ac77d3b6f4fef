/// @file
/// Limits the time for which a journal waits for a silent server.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "casty/core/duration.hpp"

namespace casty::postgres {

/// Copies share their end.
class wait_limit {
 public:
  wait_limit(duration timeout) : timeout_(timeout) {}

  [[nodiscard]] duration timeout() const noexcept { return timeout_; }
  [[nodiscard]] wait_limit with_timeout(duration timeout) const {
    wait_limit other = *this;
    other.timeout_ = timeout;
    return other;
  }
  /// Shortens all waits to 2 s, also those that have begun. Any thread may call it.
  void end() const noexcept { is_ending_->store(true); }

  /// Calls the function with a number of milliseconds, until it returns true.
  ///
  /// @throws  `store_failure` with unavailable after the timeout.
  void wait(const std::function<bool(int)>& is_ready_within) const;

 private:
  duration timeout_;
  std::shared_ptr<std::atomic<bool>> is_ending_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace casty::postgres
