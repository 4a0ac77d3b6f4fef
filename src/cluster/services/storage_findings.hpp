/// @file
/// `storage_findings`: the dangers to a node's `storage` that show before any operation fails.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "casty/runtime/log.hpp"
#include "observe/node_source.hpp"

namespace casty::cluster {

enum class storage_engine : std::uint8_t;

/// Each one is a line in the log when it begins, and a finding while it lasts.
///
/// @thread  Any.
class storage_findings final : public observe::finding_source {
 public:
  /// The node has opened its storage. For a database, this blocks for one query.
  void watch(storage_engine engine, const std::string& place, const logger& log);
  /// Call it regularly.
  void check_disk(const logger& log);

  void add_findings(std::vector<observe::finding>& to) override;
  void add_metrics(detail::metric_list& /*to*/) override {}

 private:
  std::mutex mutex_;
  std::string file_;
  std::string low_space_;  // the text of the finding
  bool has_asynchronous_standby_ = false;
};

}  // namespace casty::cluster
