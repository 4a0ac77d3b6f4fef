/// @file
/// The reports of the replicators of all members, as gossip records, and the reasons for which
/// replicated shards wait.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/services/copy_directory.hpp"
#include "cluster/services/member_answers.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/peer/link_problem.hpp"

namespace casty::cluster {

/// @thread  The network's.
class copy_reports {
 public:
  explicit copy_reports(service_host& host, const member_answers* answers = nullptr) noexcept
      : host_(host), answers_(answers) {}

  /// Publishes the report of this node. The record has at most 8 KiB: it lists all shards that
  /// wait, but has only some different reasons, and the lags of only some shards.
  void publish(const std::string& type, const copy_report& report);
  /// @returns  False for a record of another feature.
  bool record_changed(member_id writer, const std::string& key, const std::string* value);
  void member_ended();

  // For a member.

  /// The reports of the current owners, in the order of the shards. Shards whose in-sync stores are
  /// all absent wait, too. Each reason ends with the text of its advice.
  [[nodiscard]] std::vector<shard_report> shards_of(const std::string& type) const;
  /// The reason of the first of these shards that needs `recover`; empty if there is none.
  [[nodiscard]] std::string loss_of(const std::string& type) const;
  /// The reasons why members have closed their stores, by address.
  [[nodiscard]] std::map<std::string, std::string> store_problems(const std::string& type) const;
  /// Names a store that an error of its disk has closed, and the remedy. Empty if there is none.
  [[nodiscard]] std::string repairable_store_text(const std::string& type) const;
  /// Names shards whose in-sync stores are all absent, their addresses, and the remedy. Empty if
  /// the type has none.
  [[nodiscard]] std::string absent_stores_text(const std::string& name,
                                               const replicated_type& type) const;
  /// The most important reason why shards of the type wait. Empty if none is known.
  [[nodiscard]] std::string obstacle_of(const std::string& type) const;

  /// The reason why this shard waits. Empty if none is known.
  [[nodiscard]] std::string obstacle_of(const std::string& type, std::uint32_t shard) const;

  struct store_lag {
    std::uint32_t shards = 0;
    std::uint64_t most = 0;  // changes, in one of these shards

    void add(const store_lag& more) noexcept {
      shards += more.shards;
      most = std::max(most, more.most);
    }
    friend bool operator==(const store_lag&, const store_lag&) = default;
  };
  /// The sums over the shards of all members.
  [[nodiscard]] std::map<store_id, store_lag> lags_of(const std::string& type) const;

  /// For `shards_of`.
  void set_link_problems(std::function<net::link_problems()> problems) noexcept {
    link_problems_ = std::move(problems);
  }

  /// A `shard_report` without its advice, which is in the second value of the gossip record.
  struct shard_details {
    std::uint32_t shard = 0;
    std::string waits_for = {};
    bool needs_recover = false;
    std::map<store_id, std::uint64_t> lag = {};

    friend bool operator==(const shard_details&, const shard_details&) = default;
  };
  /// The first value of a gossip record.
  struct record {
    std::uint64_t lost_at = 0;  // the last recovery of the type that the writer has seen
    std::string store_problem = {};
    shard_bits waiting = {};
    shard_bits needs_recover = {};
    std::vector<shard_details> details = {};

    friend bool operator==(const record&, const record&) = default;
  };
  /// The third value, which release 0.7 neither writes nor reads.
  struct summary {
    /// By the number of a shard with details: the further shards that wait for the same reason.
    std::map<std::uint32_t, shard_bits> alike = {};
    std::map<store_id, store_lag> lags = {};

    friend bool operator==(const summary&, const summary&) = default;
  };
  struct publication {
    record first = {};
    std::map<std::uint32_t, forget_advice> advice = {};  // the second value, by shard
    summary third = {};

    friend bool operator==(const publication&, const publication&) = default;
  };

 private:
  [[nodiscard]] std::string text_of_advice(const forget_advice& advice) const;
  [[nodiscard]] const publication* find(const std::string& type, member_id writer) const;
  /// The absent files whose nodes run, and may be about to open them.
  [[nodiscard]] std::set<store_id> expected_files(const std::string& name,
                                                  const replicated_type& type) const;

  service_host& host_;
  const member_answers* answers_;
  std::function<net::link_problems()> link_problems_;
  std::map<std::string, publication> own_;
  // By type and writer.
  std::map<std::tuple<std::string, member_id>, publication, std::less<>> others_;
};

}  // namespace casty::cluster
