/// @file
/// Merges the summaries of all data shards, for `casty cluster data`.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/services/node_sessions.hpp"
#include "ddata/format/summary.hpp"

namespace casty::ddata {

class survey {
 public:
  survey(std::string type, std::uint32_t num_shards) noexcept
      : type_(std::move(type)), missing_(num_shards) {}

  /// @param bytes  The reply of the shard; empty if it has not replied.
  void add(std::uint32_t shard, std::string_view bytes);
  [[nodiscard]] bool is_complete() const noexcept { return missing_ == 0; }
  [[nodiscard]] std::string json(const cluster::session_view& members) const;

 private:
  std::string type_;
  std::uint32_t missing_;
  std::map<std::string, structure_summary> structures_;
  std::map<data_kind, std::string> last_complete_;  // the last id that no shard has left out
  std::vector<std::uint32_t> silent_;
};

}  // namespace casty::ddata
