#include "persistence/postgres/wait_limit.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include "persistence/store_requests.hpp"

namespace casty::postgres {

void wait_limit::wait(const std::function<bool(int)>& is_ready_within) const {
  constexpr std::int64_t millisecond = 1'000'000;
  constexpr duration ending_timeout = duration::seconds(2);
  constexpr duration slice = duration::milliseconds(100);  // after which the end is noticed
  const auto start = std::chrono::steady_clock::now();
  for (duration left = timeout_; !is_ready_within(
           static_cast<int>(((std::min(left, slice).count() - 1) / millisecond) + 1));) {
    const duration limit = is_ending_->load() ? std::min(timeout_, ending_timeout) : timeout_;
    left = limit - duration(std::chrono::steady_clock::now() - start);
    if (left <= duration()) {
      if (is_ready_within(0)) {  // this process may have been suspended
        return;
      }
      // Each wait for a lock has its own deadline in the server, so several can exceed this one.
      throw detail::store_failure(errc::unavailable,
                                  "the server has not responded for " +
                                      std::to_string(limit.count() / millisecond) +
                                      " ms; it is unreachable, or waits for locks or a disk",
                                  false);
    }
  }
}

}  // namespace casty::postgres
