/// @file
/// Reports when a sample of accounts replies after the failure of a node.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "ledger/cluster/sharded_account.hpp"
#include "ledger/signals.hpp"

namespace ledger {

/// About five accounts for each of the 100 shards.
inline constexpr std::size_t sample_size = 512;

/// Returns the names of the first accounts of a file. Made-up names complete the sample of a short
/// file, so that each node has some of the accounts.
///
/// @param input  May be empty.
/// @throws       file_error, interrupted.
[[nodiscard]] std::vector<std::string> sample_accounts(const std::string& input, signals& stopped);

/// Asks a sample of accounts for their balances whenever the cluster has removed a failed member.
/// Prints `accounts_reply` when all of them have replied. It does not depend on the reader of the
/// file, so it also works between batches and after the last one.
class failover_probe {
 public:
  /// @param runs_accounts  Whether an account has started on this node. Until then the probe asks
  ///                       the sample regularly, because a short file may not reach every node.
  failover_probe(casty::clustered_actor_system& node, casty::sharded_ref<ShardedAccount> accounts,
                 std::vector<std::string> sample, const std::atomic<bool>& runs_accounts);
  failover_probe(const failover_probe&) = delete;
  failover_probe& operator=(const failover_probe&) = delete;
  ~failover_probe();

 private:
  void run();
  // Returns the accounts that have not replied.
  [[nodiscard]] std::vector<std::string> ask(const std::vector<std::string>& names);

  casty::clustered_actor_system& node_;
  casty::sharded_ref<ShardedAccount> accounts_;
  std::vector<std::string> sample_;
  const std::atomic<bool>& runs_accounts_;
  std::mutex guard_;
  std::condition_variable has_failed_;
  std::atomic<bool> is_ending_ = false;
  std::deque<std::string> failed_;  // addresses of members
  casty::scoped_subscription removed_;
  std::thread thread_;
};

}  // namespace ledger
