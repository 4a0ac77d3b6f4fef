/// @file
/// A SQLite table with the balances of all accounts. A projection of the journal maintains it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "ledger/journal/events.hpp"
#include "ledger/transaction.hpp"

struct sqlite3;
struct sqlite3_stmt;

namespace ledger {

/// The tables `accounts`, `progress` and `shards`, and a view `top` of the ten richest accounts.
/// Other programs can read the file at any time. If it is deleted, it is created again from the
/// journal.
///
/// @thread  One at a time.
class account_table {
 public:
  /// @throws  file_error, like all other functions.
  explicit account_table(std::string path);

  /// The position up to which the table is complete, as of the last commit. Batches are added as a
  /// whole.
  struct place {
    std::string journal_id = {};
    std::uint64_t position = 0;  // in that journal
    events::BatchDone newest = {};
  };
  [[nodiscard]] place reached();
  /// Clears the table, and assigns it to the journal with this id.
  void begin_anew(std::string_view journal_id);
  /// Call it before adding new events, which must begin after the returned position. Discards
  /// events that were added but not committed.
  [[nodiscard]] place go_on();

  // Add an event. The table changes with the next `commit`.
  void add(std::string_view account, const events::Settled& event);
  void add(const events::Refused& event);
  void commit(const events::BatchDone& done, std::uint64_t position);

  // For a replicated journal, which has a position in each shard.
  [[nodiscard]] std::vector<std::uint64_t> offsets();
  /// Returns false, and changes nothing, if another process has changed the table since `go_on`.
  [[nodiscard]] bool commit_shards(const events::BatchDone& done,
                                   const std::vector<std::uint64_t>& positions);

  struct content {
    place at = {};
    outcome_counts counts = {};
    std::vector<account_balance> balances = {};  ///< sorted by bytes; the names point into the
                                                 ///< table object
  };
  /// Returns a consistent snapshot, even if another process writes. Valid until the next call.
  [[nodiscard]] content read();

 private:
  struct closer {
    void operator()(sqlite3* open) const noexcept;
    void operator()(sqlite3_stmt* prepared) const noexcept;
  };
  using statement = std::unique_ptr<sqlite3_stmt, closer>;

  void open();
  [[nodiscard]] bool write(const events::BatchDone& done, std::uint64_t position,
                           const std::vector<std::uint64_t>& positions);
  void execute(const char* sql);
  [[nodiscard]] statement prepare(const char* sql);
  [[nodiscard]] bool step(const statement& row);
  [[nodiscard]] std::uint64_t number(const char* sql);
  [[noreturn]] void fail() const;

  std::string path_;
  std::unique_ptr<sqlite3, closer> file_;
  statement upsert_;
  statement advance_;
  std::map<std::string, std::int64_t, std::less<>> gains_;  // since the last commit
  outcome_counts counted_;                                  // since the last commit
  place reached_;                                           // last position written by this object
  std::vector<std::string> names_;
};

}  // namespace ledger
