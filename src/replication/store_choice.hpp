/// @file
/// Ranks the stores that may get the copies of a shard. A file whose node has just gone keeps its
/// rank for a minute, so that a restart does not cause new copies elsewhere.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/services/copy_directory.hpp"
#include "replication/history.hpp"

namespace casty::replication {

/// The stores for one shard, the most wanted first.
struct store_ranks {
  std::vector<store_id> eligible = {};  // present, and neither leaving nor draining
  std::vector<store_id> expected = {};  // the same, and the files that may soon be back
};

class store_choice {
 public:
  /// @param tick  See `stream_context::tick`.
  void update(const cluster::copy_view& view, std::uint64_t tick);
  /// Changes whenever the ranks may have changed.
  [[nodiscard]] std::uint64_t version() const noexcept { return version_; }
  [[nodiscard]] store_ranks ranks_for(const std::string& type, std::uint32_t shard) const;

 private:
  struct known_file {
    cluster::store_row row = {};
    std::uint64_t expected_until = 0;  // a tick; 0: the file is eligible
  };

  void note_files(const cluster::copy_view& view, std::uint64_t tick);

  std::map<store_id, known_file> files_;
  std::vector<cluster::store_row> eligible_;
  std::vector<cluster::store_row> expected_;
  std::uint64_t version_ = 1;
};

}  // namespace casty::replication
