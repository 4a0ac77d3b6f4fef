/// @file
/// Merges the summaries of all data shards, for `casty cluster data`.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "cluster/services/node_sessions.hpp"
#include "ddata/format/messages.hpp"
#include "ddata/format/summary.hpp"

namespace casty::ddata {

class survey {
 public:
  /// A summary has no delayed elements, so each shard also gets a request for this list.
  static constexpr list_range first_queues{"\x04", listed_structures_max};
  static_assert(first_queues.after_id[0] == static_cast<char>(data_kind::queue));

  survey(std::string type, std::uint32_t num_shards) noexcept
      : type_(std::move(type)), missing_(2 * num_shards) {}

  /// @param replies  Empty if the shard has not replied.
  void add(std::uint32_t shard, request_kind kind, const data_replies& replies);
  [[nodiscard]] bool is_complete() const noexcept { return missing_ == 0; }
  [[nodiscard]] std::string json(const cluster::session_view& members) const;

 private:
  void add_summary(shard_summary summary);
  void add_queues(const shard_list& list);
  void cut_after(const std::string& id);

  std::string type_;
  std::uint32_t missing_;
  std::map<std::string, structure_summary> structures_;
  std::map<std::string, listed_structure> queues_;
  std::map<data_kind, std::string> last_complete_;  // the last id that no shard has left out
  std::set<std::uint32_t> silent_;
};

}  // namespace casty::ddata
