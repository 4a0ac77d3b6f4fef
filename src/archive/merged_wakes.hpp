/// @file
/// Splits the wake lists of an imported type by the shards of the cluster.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "archive/cluster_parts.hpp"
#include "sharding/wake/wake_entries.hpp"

namespace casty::archive {

/// The entries of wake lists, without their ids and tickets. Each new list chooses an id, so its
/// floor does not apply to the imported deliveries.
class merged_wakes {
 public:
  /// Takes the next event of a single list.
  ///
  /// @throws  `casty::error` with corrupt or schema_mismatch.
  void replay(const stored_value& event);
  void merge(const merged_wakes& list);
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }

  /// The new lists. Outside of streams, each part also gets `wake_layout_entity`.
  [[nodiscard]] std::vector<cluster::converted_data::entity> split(
      const storage_layout& layout) const;

 private:
  std::map<std::string, detail::entity_work> entries_;
  detail::wall_ms latest_time_ = 0;
};

}  // namespace casty::archive
