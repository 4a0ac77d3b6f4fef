/// @file
/// Connects the accounts of an input with their journal and with the table of balances.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "casty/actor.hpp"

#include "ledger/bank.hpp"
#include "ledger/journal/events.hpp"
#include "ledger/journal/input_log.hpp"
#include "ledger/journal/keep_table.hpp"
#include "ledger/journal/place.hpp"
#include "ledger/transaction.hpp"

namespace ledger {

struct books_options {
  journal_place journal = {};
  std::string table = {};  ///< path of the table of balances; only for a persistent journal
  bool fresh = false;      ///< see `open_journal`
  unsigned workers = 0;
  std::function<void()> while_waiting = [] {};  ///< see `bank_options`
  unsigned observe_port = 0;                    ///< of the inspector page; 0: none
};

/// Books in a system that exists already.
struct books_parts {
  casty::actor_system& system;
  casty::journal journal;
  std::unique_ptr<ledger::bank> bank;
  casty::actor_ref<InputLog> log;
  std::string table = {};  ///< see `books_options`; empty: none
  failure_note failure = {};
  std::function<void()> while_waiting = [] {};
  /// Repeats asks to `log` that have failed, instead of throwing. For a log that moves to another
  /// node when its own one fails.
  bool repeats_asks = false;
  /// The events of the accounts by shard, if `journal` is replicated.
  std::vector<casty::journal> shards = {};
};

/// Another process has settled lines since these books were opened.
class outdated_progress : public std::runtime_error {
 public:
  outdated_progress() : std::runtime_error("another process has settled lines of this file") {}
};

/// @thread  One, which does not run actors. The functions block it.
class books {
 public:
  /// @throws  file_error, casty::error; like all other functions.
  explicit books(books_parts parts);
  books(const books&) = delete;
  books& operator=(const books&) = delete;
  ~books();

  [[nodiscard]] const input_progress& progress() const noexcept { return progress_; }

  /// Records that the next batch consists of the lines up to the mark. Begins a batch again that
  /// has already been begun.
  ///
  /// @throws  outdated_progress.
  void begin_batch(const input_mark& mark);
  void settle(const transaction& next) { parts_.bank->settle(next); }
  /// Waits until all transactions of the batch are settled and stored. If it returns false, begin
  /// the batch again: see `bank`.
  [[nodiscard]] bool end_batch();

  /// Waits until the table contains all transactions, and reads it.
  void sum_up();
  [[nodiscard]] const outcome_counts& counts() const noexcept { return counts_; }
  /// The names point into this object.
  [[nodiscard]] const std::vector<account_balance>& balances() const noexcept { return balances_; }

 private:
  void start_table();
  void wait_for_table();
  void update_table_from_shards();
  // Sends a request to the log, and waits for the reply.
  template <class Request, class... Fields>
  casty::reply_of<Request> ask_log(const Fields&... fields);

  books_parts parts_;
  std::shared_ptr<account_table> table_;  // null: balances come from the accounts
  // Set together with the table, unless the journal is replicated.
  std::optional<casty::actor_ref<casty::projection_step>> writer_;
  std::optional<casty::actor_ref<Milestone>> reached_;
  input_progress progress_;
  outcome_counts counts_;
  std::vector<account_balance> balances_;
};

/// Opens the journal, and books with a system of their own, in which the accounts are actors.
[[nodiscard]] std::shared_ptr<books> open_books(const books_options& options);

}  // namespace ledger
