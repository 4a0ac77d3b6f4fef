/// @file
/// `entity_queues`: the messages that a shard has accepted for entities that cannot take them yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "sharding/parcel_queue.hpp"

namespace casty::sharding {

/// An entity has one queue, whatever the reason: it stops, cannot start, waits for a place under
/// `running_max`, or is not in the list of remembered entities yet. An empty queue does not exist.
///
/// @thread  The one of the shard actor.
class entity_queues {
 public:
  [[nodiscard]] std::size_t size_of(const std::string& id) const noexcept;
  /// True if none of the entity's messages counts as a use.
  [[nodiscard]] bool are_quiet(const std::string& id) const noexcept;
  [[nodiscard]] bool has_tells() const noexcept;

  void push(parcel_ptr parcel);
  /// Puts messages before those that wait for the entity.
  void push_earlier(const std::string& id, parcel_list earlier);
  void set_epoch(std::uint64_t epoch) noexcept;
  [[nodiscard]] parcel_list take(const std::string& id);
  /// The messages of each entity keep their order.
  [[nodiscard]] parcel_list take_all();

 private:
  std::map<std::string, parcel_list> queues_;
};

}  // namespace casty::sharding
