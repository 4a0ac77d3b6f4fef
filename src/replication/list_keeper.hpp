/// @file
/// Keeps the list in this node's store up to date, and tells the cluster about the store. In a new
/// cluster, the list names the stores for which the shards must wait.
#pragma once

#include <cstdint>
#include <vector>

#include "replication/chosen_options.hpp"
#include "replication/host_rules.hpp"
#include "replication/stream_context.hpp"

namespace casty::replication {

/// The hosts that a store keeps with its list.
[[nodiscard]] host_list hosts_in(const streams::store_list& list);

class list_keeper {
 public:
  list_keeper(stream_context& context, cluster::copy_directory& directory,
              const chosen_options& options) noexcept;

  /// The store was opened.
  void reset(streams::store_list stored, bool has_copies);
  void store_failed(bool stays_closed);
  /// Call it after each change of the view, before the streams get it.
  void review();
  /// The store has written this list.
  void written(const streams::store_list& list);
  /// Writes the list again, which shows how fast the disk is.
  void probe();
  void set_slow(bool is_slow);
  void set_warming(bool is_warming);
  void set_histories(std::vector<cluster::side_history> histories);

 private:
  void write(streams::store_list list);
  void announce(bool is_opened);
  void publish();

  stream_context* context_;
  cluster::copy_directory* directory_;
  cluster::replication_rules rules_;  // as configured
  host_settings settings_;
  std::vector<member_id> staying_;  // the hosts that did not leave at the last review
  streams::store_list stored_;
  std::uint64_t cluster_id_ = 0;  // which has `stream_context::inherited_list`
  std::uint64_t probes_ = 0;
  cluster::outside_list outside_;  // the last one that this node has sent
  cluster::store_record record_;
  cluster::store_record published_;
};

}  // namespace casty::replication
