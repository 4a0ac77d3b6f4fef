/// @file
/// Reports when the accounts of a failed node reply again.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "ledger/cluster/sharded_account.hpp"
#include "ledger/signals.hpp"

namespace ledger {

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
  failover_probe(casty::clustered_actor_system& node, casty::sharded_ref<ShardedAccount> accounts,
                 std::vector<std::string> sample);

 private:
  void run(const std::stop_token& stop);
  // Returns the accounts that have not replied.
  [[nodiscard]] std::vector<std::string> ask(const std::vector<std::string>& names,
                                             const std::stop_token& stop);

  casty::clustered_actor_system& node_;
  casty::sharded_ref<ShardedAccount> accounts_;
  std::vector<std::string> sample_;
  std::mutex guard_;
  std::condition_variable_any has_failed_;
  std::deque<std::string> failed_;  // addresses of members
  casty::scoped_subscription removed_;
  std::jthread thread_;
};

}  // namespace ledger
