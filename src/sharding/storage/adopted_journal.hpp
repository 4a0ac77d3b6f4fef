/// @file
/// Compares the journal of a type that has no option `journal` with those of the other hosts.
///
/// Such a node is a host before it knows its journal, which only its first entity names. If another
/// host keeps the entities elsewhere, this node runs none, and the leader moves its shards away. Of
/// the hosts that claim their journals at the same time, the oldest one keeps the type.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/services/node_journals.hpp"
#include "sharding/storage/journal_claims.hpp"

namespace casty::sharding {

class adopted_journal {
 public:
  using hosts = std::vector<cluster::host_journals>;

  /// Whether `compare` needs claims that were loaded after `others` was read.
  [[nodiscard]] static bool is_in_doubt(const hosts& others, const std::vector<claim>& claims);
  /// @param has_claim  This cluster has a claim in the journal.
  void compare(const hosts& others, const std::vector<claim>& claims, bool has_claim);
  /// The rival stays when it has failed, because it may return with the data.
  [[nodiscard]] bool has_rival() const noexcept { return rival_ != 0; }
  [[nodiscard]] const std::string& rival_address() const noexcept { return rival_address_; }

  /// This node has stored the claim of the cluster. An older host that has done the same in another
  /// journal publishes that before the deadline.
  void note_claim(duration deadline) noexcept { deadline_ = deadline; }
  /// No entity may write meanwhile, because the older host would keep the type.
  [[nodiscard]] bool awaits_older_hosts(const hosts& others, duration now) const;

 private:
  cluster::member_id rival_ = 0;
  std::string rival_address_;
  std::optional<duration> deadline_;
};

}  // namespace casty::sharding
