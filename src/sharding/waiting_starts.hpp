/// @file
/// The entities of a shard that wait for a place under `sharding_options::running_max`.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <unordered_map>

#include "sharding/parcel_queue.hpp"
#include "sharding/shard_host.hpp"

namespace casty::sharding {

/// Invariant: an entity does not run while it waits here.
class waiting_starts {
 public:
  explicit waiting_starts(shard_host& host) noexcept : host_(host) {}

  [[nodiscard]] std::size_t size() const noexcept { return starts_.size(); }
  [[nodiscard]] duration longest_wait() const noexcept;
  /// Returns a place if the entity of the parcel may start now. Otherwise the entity waits.
  [[nodiscard]] detail::place_pool::place enter(const shard_parcel& parcel);
  /// Returns the place of an entity. It is empty unless it is granted.
  [[nodiscard]] detail::place_pool::place take(const std::string& id);
  /// Gives up all places.
  void clear() noexcept;

 private:
  shard_host& host_;
  std::unordered_map<std::string, detail::place_pool::place> starts_;
  std::deque<duration> entered_at_;  // places are granted in this order
};

}  // namespace casty::sharding
