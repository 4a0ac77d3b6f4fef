/// @file
/// The reports of the replicators of all members, as gossip records, and the reasons for which
/// replicated shards wait.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "cluster/services/copy_directory.hpp"
#include "cluster/services/member_answers.hpp"
#include "cluster/state/cluster_service.hpp"

namespace casty::cluster {

/// @thread  The network's.
class copy_reports {
 public:
  explicit copy_reports(service_host& host, const member_answers* answers = nullptr) noexcept
      : host_(host), answers_(answers) {}

  /// Publishes the report of this node. The record has at most 8 KiB: it lists all shards that
  /// wait, but has the details of only some.
  void publish(const std::string& type, const copy_report& report);
  /// @returns  False for a record of another feature.
  bool record_changed(member_id writer, const std::string& key, const std::string* value);
  void member_ended();

  // For a member.

  /// The reports of the current owners, in the order of the shards. Shards whose in-sync stores are
  /// all absent wait, too.
  [[nodiscard]] std::vector<shard_report> shards_of(const std::string& type) const;
  /// The reason of the first of these shards that needs `recover`; empty if there is none.
  [[nodiscard]] std::string loss_of(const std::string& type) const;
  /// The reasons why members have closed their stores, by address.
  [[nodiscard]] std::map<std::string, std::string> store_problems(const std::string& type) const;
  /// Names shards whose in-sync stores are all absent, their addresses, and the remedy. Empty if
  /// the type has none.
  [[nodiscard]] std::string absent_stores_text(const std::string& name,
                                               const replicated_type& type) const;
  /// The most important reason why shards of the type wait. Empty if none is known.
  [[nodiscard]] std::string obstacle_of(const std::string& type) const;

  /// The value of a gossip record.
  struct record {
    std::uint64_t lost_at = 0;  // the last recovery of the type that the writer has seen
    std::string store_problem = {};
    shard_bits waiting = {};
    shard_bits needs_recover = {};
    std::vector<shard_report> details = {};

    friend bool operator==(const record&, const record&) = default;
  };

 private:
  [[nodiscard]] const record* find(const std::string& type, member_id writer) const;
  /// The absent files whose nodes run, and may be about to open them.
  [[nodiscard]] std::set<store_id> expected_files(const std::string& name,
                                                  const replicated_type& type) const;

  service_host& host_;
  const member_answers* answers_;
  std::map<std::string, record> own_;
  std::map<std::tuple<std::string, member_id>, record, std::less<>> others_;  // by type and writer
};

}  // namespace casty::cluster
