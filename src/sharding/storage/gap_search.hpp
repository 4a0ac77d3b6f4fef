/// @file
/// Finds the entities of a part whose first events are deleted, for a projection that may lack
/// them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "casty/actor.hpp"
#include "sharding/storage/storage_layout.hpp"

namespace casty::sharding {

struct event_gap {
  std::string entity;
  std::uint64_t last;  // the sequence number of the last deleted event
};

/// The events before an erasure are no gap, unless some of them are still left.
///
/// @cost  One load for each entity.
class gap_search {
 public:
  /// @param layout  Outlives this object.
  gap_search(detail::cell* self, journal store, const storage_layout& layout, std::uint32_t part);

  [[nodiscard]] bool has_ended() const noexcept { return has_ended_; }
  /// Returns the gaps among the next entities.
  ///
  /// @throws  `casty::error` with the failure of the journal.
  [[nodiscard]] task<std::vector<event_gap>> next();

 private:
  detail::cell* self_;
  journal store_;
  const storage_layout* layout_;
  std::uint32_t part_;
  std::string prefix_;  // of all names of the part
  std::string previous_;
  bool has_ended_ = false;
};

}  // namespace casty::sharding
