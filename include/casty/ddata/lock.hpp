/// @file
/// `distributed_lock` and `distributed_semaphore`, with fencing tokens.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "casty/ddata/detail/data_handle.hpp"

namespace casty {

/// A lock or a permit that is released at the end of this object. That release is not waited for.
///
/// @thread  Any.
class [[nodiscard]] held_lock {
 public:
  held_lock(const held_lock&) = delete;
  held_lock& operator=(const held_lock&) = delete;
  held_lock(held_lock&&) noexcept = default;
  held_lock& operator=(held_lock&&) noexcept = default;
  ~held_lock() = default;

  /// The fencing token: greater than that of each earlier grant, and below 2^63.
  [[nodiscard]] std::uint64_t token() const noexcept { return token_; }
  /// False after the release, and before anybody else can get the lock. It reads the clock, so busy
  /// workers do not delay it. But a process may be paused just after the call: check the token,
  /// too.
  [[nodiscard]] bool is_held() const noexcept;
  /// See `distributed_semaphore::on_lost`. Calls `callback` at once if the lock is lost already.
  void on_lost(std::function<void()> callback) const;
  /// False if the lock was not held any more.
  future<bool> release() const { return detail::end_grant(owner_, detail::data_call::release); }

 private:
  friend class distributed_semaphore;

  explicit held_lock(detail::data_outcome& outcome) noexcept
      : owner_(std::move(outcome.owner)), token_(outcome.number) {}

  std::shared_ptr<ddata::grant_owner> owner_;
  std::uint64_t token_;
};

/// A number of permits. Waiters get them in order. A handle and its copies are one owner, whose
/// permits are released with the last copy, or when its node is removed from the cluster.
///
/// See `distributed_data` for the errors of operations. A wait also fails with:
///
/// - timeout after its `timeout`. The waiter then never gets the permit. The shard decides that; if
///   it does not reply, the wait ends 1 s later.
/// - unavailable if this node was removed from the cluster, or the shard was lost
/// - bad_argument if others hold or await the semaphore with another number of permits
///
/// Destroying a future ends its wait.
///
/// @thread  Any.
class distributed_semaphore {
 public:
  [[nodiscard]] std::string_view name() const noexcept { return handle_.name(); }

  /// Waits for a permit. Returns the fencing token of the grant. With a `timeout` of 0, it takes
  /// only a permit that is free.
  future<std::uint64_t> acquire(duration timeout = duration::max()) const&;
  /// Takes a permit if one is free.
  future<bool> try_acquire() const&;
  // diagnostic
  template <class TemporaryHandleReleasesAtOnceUseHold = void>
  future<std::uint64_t> acquire(duration timeout = {}) const&& = delete;
  // diagnostic
  template <class TemporaryHandleReleasesAtOnceUseTryHold = void>
  future<bool> try_acquire() const&& = delete;
  /// Returns the oldest permit of this owner. False if it holds none.
  future<bool> release() const { return detail::end_grant(owner_, detail::data_call::release); }
  /// The fencing token of this owner's newest permit; 0 if it holds none.
  [[nodiscard]] std::uint64_t token() const noexcept;
  /// Sets the function that is called when this owner loses its permits, before anybody else can
  /// get them. It runs on a worker or on the thread of the timers, so it must not block.
  void on_lost(std::function<void()> callback) const;

  /// Like `acquire`, but the permit belongs to the result instead of this handle.
  future<held_lock> hold(duration timeout = duration::max()) const;
  /// Likewise for `try_acquire`.
  future<std::optional<held_lock>> try_hold() const;

 protected:
  explicit distributed_semaphore(detail::data_handle handle)
      : handle_(std::move(handle)), owner_(handle_.new_owner()) {}

 private:
  friend class distributed_data;

  [[nodiscard]] static held_lock lock_in(detail::data_outcome& outcome) {
    return held_lock(outcome);
  }
  [[nodiscard]] static std::optional<held_lock> optional_lock_in(detail::data_outcome& outcome);

  detail::data_handle handle_;
  std::shared_ptr<ddata::grant_owner> owner_;
};

/// A semaphore with one permit. `acquire` fails with conflict if its owner holds or awaits the lock
/// already, so threads that share a handle use `hold`.
class distributed_lock : public distributed_semaphore {
 private:
  friend class distributed_data;

  explicit distributed_lock(detail::data_handle handle)
      : distributed_semaphore(std::move(handle)) {}
};

}  // namespace casty
