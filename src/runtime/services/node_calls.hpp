/// @file
/// `node_calls`: the state that the runners of all outside calls in one process share.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>

#include "casty/core/duration.hpp"
#include "casty/runtime/platform.hpp"

namespace casty::detail {

/// Begins the label of an actor while it runs a performer.
inline constexpr std::string_view performer_label = "performer of ";

/// @thread  Any.
class node_calls {
 public:
  struct releaser {
    void operator()(node_calls* calls) const noexcept { (calls->*release)(); }

    void (node_calls::*release)() noexcept;
  };
  /// Has its effect until it is reset. It must not outlive the `node_calls`.
  using guard = std::unique_ptr<node_calls, releaser>;

  explicit node_calls(const casty::platform& platform) noexcept : platform_(&platform) {}

  /// Makes an orderly stop wait, for an attempt or for a reply that is not stored yet.
  [[nodiscard]] guard delay_stop() noexcept;
  void begin_stop() noexcept { is_stopping_ = true; }
  [[nodiscard]] bool is_stopping() const noexcept { return is_stopping_; }
  /// False if a guard of `delay_stop` still exists at that time.
  [[nodiscard]] bool wait_for_calls(duration until) noexcept;

  /// Permits an attempt that may have crashed another process. Such attempts run together, but a
  /// suspect runs beside none of them. Null if the attempt has to wait.
  [[nodiscard]] guard try_noted_attempt(bool is_suspect) noexcept;
  [[nodiscard]] bool has_noted_attempts() const noexcept { return noted_ != 0; }

 private:
  static constexpr std::int64_t one_suspect = -1;

  void end_delay() noexcept;
  void end_noted_attempt() noexcept { --noted_; }
  void end_suspect() noexcept { noted_ = 0; }

  const casty::platform* platform_;
  std::atomic<std::uint32_t> delays_ = 0;
  std::atomic<std::int64_t> noted_ = 0;  // their number, or `one_suspect`
  std::atomic<bool> is_stopping_ = false;
};

}  // namespace casty::detail
