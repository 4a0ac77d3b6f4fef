/// @file
/// `distributed_counter`: a number that all nodes share.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "casty/ddata/detail/data_handle.hpp"

namespace casty {

/// A signed 64-bit number that begins at 0. See `distributed_data` for the errors of operations.
///
/// @thread  Any.
class distributed_counter {
 public:
  [[nodiscard]] std::string_view name() const noexcept { return handle_.name(); }

  /// Returns the new value. An overflow fails with bad_argument, and changes nothing.
  ///
  /// @param lifetime  The counter is deleted after this time, unless it has a lifetime already. So
  ///                  `increment(1, 1min).get() <= 100` is a rate limit with a fixed window.
  future<std::int64_t> increment(std::int64_t amount = 1,
                                 duration lifetime = duration::max()) const {
    return handle_.call<std::int64_t>(detail::data_call::increment,
                                      {.number = amount, .lifetime = lifetime});
  }
  future<std::int64_t> decrement(std::int64_t amount = 1,
                                 duration lifetime = duration::max()) const {
    return handle_.call<std::int64_t>(detail::data_call::decrement,
                                      {.number = amount, .lifetime = lifetime});
  }
  future<std::int64_t> get() const { return handle_.call<std::int64_t>(detail::data_call::get); }
  /// Replaces the lifetime; `duration::max()` removes it. False if the counter does not exist.
  future<bool> expire(duration lifetime) const {
    return handle_.call<bool>(detail::data_call::expire, {.lifetime = lifetime});
  }
  /// Deletes the counter, so that it is 0 again. Returns whether it existed.
  future<bool> destroy() const { return handle_.call<bool>(detail::data_call::destroy); }

 private:
  friend class distributed_data;

  explicit distributed_counter(detail::data_handle handle) noexcept : handle_(std::move(handle)) {}

  detail::data_handle handle_;
};

}  // namespace casty
