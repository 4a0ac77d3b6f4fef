/// @file
/// The entities of a shard that wait for a place under `sharding_options::running_max`.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <unordered_map>
#include <vector>

#include "sharding/parcel_queue.hpp"
#include "sharding/shard_host.hpp"

namespace casty::sharding {

/// Their messages wait here, where late asks can be skipped without a start.
///
/// Invariant: an entity does not run while it waits here.
class waiting_starts {
 public:
  struct start {
    detail::place_pool::place place;
    std::vector<parcel_ptr> parcels = {};
  };

  explicit waiting_starts(shard_host& host) noexcept : host_(host) {}

  [[nodiscard]] std::size_t size() const noexcept { return starts_.size(); }
  [[nodiscard]] duration longest_wait() const noexcept;
  /// Returns a place if the entity of the parcel may start now. Otherwise it takes the parcel.
  [[nodiscard]] detail::place_pool::place enter(parcel_ptr& parcel);
  /// Returns the place of an entity, and its messages that are not skipped. Both are empty unless
  /// the place is granted.
  [[nodiscard]] start take(const std::string& id);
  /// Gives up all places, and appends the messages to `to`.
  void take_waiting(parcel_queue& to);

 private:
  shard_host& host_;
  std::unordered_map<std::string, start> starts_;
  std::deque<duration> entered_at_;  // places are granted in this order
};

}  // namespace casty::sharding
