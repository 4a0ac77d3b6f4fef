/// @file
/// `storage_findings`: the dangers to a node's `storage` that show before any operation fails.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "casty/runtime/log.hpp"
#include "observe/node_source.hpp"
#include "os/files.hpp"

namespace casty::cluster {

enum class storage_engine : std::uint8_t;

/// Each one is a line in the log when it begins, and a finding while it lasts.
///
/// @thread  Any.
class storage_findings final : public observe::finding_source {
 public:
  /// The node has opened this file. The call measures its disk, and so may block.
  void watch_file(const std::string& file, const logger& log);
  void note_asynchronous_standby(const logger& log);

  /// Empty unless the storage is an open file. Measure its disk regularly.
  [[nodiscard]] std::string file() const;
  /// A failed measurement changes nothing.
  void note_space(const std::optional<os::disk_space>& space, const logger& log);

  void add_findings(std::vector<observe::finding>& to) override;
  void add_metrics(detail::metric_list& /*to*/) override {}

 private:
  mutable std::mutex mutex_;
  std::string file_;
  std::string low_space_;  // the text of the finding
  bool has_asynchronous_standby_ = false;
};

}  // namespace casty::cluster
