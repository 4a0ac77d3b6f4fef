/// @file
/// The first phase of the termination: calls the hooks of a system, and waits for their holds.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/runtime/termination.hpp"

namespace casty {
class scheduler;
}  // namespace casty

namespace casty::detail {

/// Hooks and holds share this object with the system, because they may outlive it.
///
/// @thread  Any.
class termination_hooks : public std::enable_shared_from_this<termination_hooks> {
 public:
  /// @throws  `casty::error` with system_terminated after `run` has begun.
  termination_hook add(std::string_view name, termination_call call);
  /// Call it once.
  void run(system_services& system, duration timeout);
  /// True if this thread is within a hook.
  [[nodiscard]] bool is_calling() const noexcept;
  /// The time until which `run` waits for the holds. Only for a hook.
  [[nodiscard]] duration deadline() const noexcept { return deadline_; }

 private:
  struct entry;

  void call(system_services& system, const std::shared_ptr<entry>& hook);
  void release(entry& hook);
  void remove(const std::shared_ptr<entry>& hook);

  std::mutex mutex_;
  std::vector<std::shared_ptr<entry>> hooks_;
  duration deadline_ = duration::seconds(0);
  bool has_begun_ = false;
  scheduler* waiting_in_ = nullptr;  // null unless `run` waits for holds
  std::atomic<std::uint32_t> holds_ = 0;
};

}  // namespace casty::detail
