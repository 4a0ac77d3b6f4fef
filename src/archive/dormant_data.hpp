/// @file
/// Finds the data of a type that no member uses, for exports and drops.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "archive/cluster_parts.hpp"
#include "cluster/services/storage_orders.hpp"

namespace casty::archive {

/// How an archive of the running types relates to the data of a dormant type.
struct dormant_coverage {
  std::string omission = {};  // the reason why the archive may lack data; empty if it does not
  std::optional<storage_layout> included = {};  // exported journals have the data
};

/// All functions throw `casty::error`.
class dormant_data {
 public:
  /// Takes the type as the last survey of the client has found it.
  dormant_data(part_client& client, std::string type);

  [[nodiscard]] const cluster::unused_type& state() const noexcept { return state_; }
  /// Returns the reports of all members.
  [[nodiscard]] task<cluster::storage_reports> order(cluster::storage_order::verb action) const;
  /// The hosts whose files no member has reported.
  [[nodiscard]] cluster::node_reasons absent_hosts(const cluster::storage_reports& reports) const;

  /// For a type of which the files of the exported types have no copies.
  [[nodiscard]] task<dormant_coverage> coverage_by(const cluster_parts* exported) const;
  /// Stores the fact that the type has no data any more with each running type. The agreed log has
  /// no change for it.
  [[nodiscard]] task<void> record_drop(const cluster_parts* running) const;

 private:
  [[nodiscard]] std::string drop_entity(const storage_layout& keeper) const;
  [[nodiscard]] task<bool> find_drop(const cluster_parts* running) const;
  [[nodiscard]] task<std::string> omitted_copies() const;
  [[nodiscard]] task<bool> is_in_journals_of(const cluster_parts* exported) const;

  part_client* client_;
  std::string type_;
  cluster::unused_type state_;
};

}  // namespace casty::archive
