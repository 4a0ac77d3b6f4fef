/// @file
/// The journal of an earlier run, for the commands that only read it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "ledger/journal/audit.hpp"
#include "ledger/journal/input_log.hpp"
#include "ledger/journal/place.hpp"
#include "ledger/journal/statement.hpp"
#include "ledger/signals.hpp"

namespace ledger {

/// All functions throw if the journal cannot be read, and `interrupted` after a signal.
///
/// @thread  One, which does not run actors. The functions block it.
class stored_journal {
 public:
  stored_journal() = default;
  stored_journal(const stored_journal&) = delete;
  stored_journal& operator=(const stored_journal&) = delete;
  virtual ~stored_journal() = default;

  [[nodiscard]] virtual input_progress read_progress() = 0;
  /// See `GetBatchId`.
  [[nodiscard]] virtual std::string batch_id(std::uint64_t batch) = 0;
  /// Adds the events of all batches up to `last_batch`, which is done.
  virtual void add_to(const std::shared_ptr<audit>& result, std::uint64_t last_batch) = 0;
  [[nodiscard]] virtual std::vector<statement_row> statement_of(const std::string& account) = 0;
};

/// Opens an existing journal: a file, the folder of a cluster, or a database.
[[nodiscard]] std::unique_ptr<stored_journal> open_stored_journal(const journal_place& place,
                                                                  signals& stopped);

}  // namespace ledger
