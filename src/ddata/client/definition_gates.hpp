/// @file
/// Checks the definition of a map or set in its home shard, before the first operation of this
/// node. Otherwise a handle with another key type could write to a shard that has no part of the
/// map yet.
///
/// Only an operation that may add an entry stores the definition. The others check it with a read,
/// again and again while the map does not exist.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "ddata/client/batch_lanes.hpp"

namespace casty::ddata {

/// The operations of one name keep their order, also those of different handles.
class definition_gates {
 public:
  explicit definition_gates(batch_lanes& lanes) noexcept : lanes_(&lanes) {}

  /// Adds the operation to the lanes, now or after the check.
  void pass(operation&& next);
  /// The reply to an operation with `is_check`.
  void receive(const operation& check, const record& reply);

  [[nodiscard]] bool has_waiting() const noexcept { return !waiting_.empty(); }
  /// Whether an operation without `is_late` waits.
  [[nodiscard]] bool has_early() const noexcept;
  /// Returns the next deadline.
  [[nodiscard]] duration expire(duration now,
                                const std::function<std::string(std::uint32_t shard)>& reason);
  /// Fails the waiting operations, and forgets all definitions.
  void reset(errc failure, std::string_view reason);

 private:
  void add_to_lanes(operation&& next);

  batch_lanes* lanes_;
  std::map<std::string, std::string> checked_;            // definitions, by id
  std::map<std::string, std::deque<operation>> waiting_;  // by id, while a check is open
  structure_ptr last_passed_;                             // saves the lookups
};

}  // namespace casty::ddata
