/// @file
/// `distributed_barrier`: a meeting point for parties on any nodes.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "casty/cluster/system.hpp"
#include "casty/ddata/detail/data_handle.hpp"

namespace casty {

/// Unlike `clustered_actor_system::barrier`, it allows several parties on one node: see
/// `structure_options::party`.
///
/// @thread  Any.
class distributed_barrier {
 public:
  [[nodiscard]] std::string_view name() const noexcept { return handle_.name(); }

  /// Completes when `parties` different parties have arrived. Then all of them are released, and
  /// the next round can begin. A party withdraws if its node is removed from the cluster.
  ///
  /// The future fails with:
  ///
  /// - timeout after `timeout`. The party has withdrawn, and the others keep waiting.
  /// - unavailable if the party cannot learn its result. The others may have been released.
  /// - bad_argument if `parties` is 0, or if others wait for another number
  ///
  /// A party that destroys the future withdraws, too, but the others may have been released before.
  future<barrier_passed> arrive(std::uint32_t parties, duration timeout = duration::max()) const {
    return handle_.call<barrier_passed, &passed>(detail::data_call::arrive,
                                                 {.number = parties, .wait = timeout});
  }

 private:
  friend class distributed_data;

  explicit distributed_barrier(detail::data_handle handle) noexcept : handle_(std::move(handle)) {}

  [[nodiscard]] static barrier_passed passed(detail::data_outcome& /*outcome*/) { return {}; }

  detail::data_handle handle_;
};

}  // namespace casty
