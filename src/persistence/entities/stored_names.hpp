/// @file
/// Runs the `names_check` of a kind of entities against its journal, and keeps the result.
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/core/task.hpp"
#include "persistence/entities/names_check.hpp"

namespace casty::detail {

/// Outside of files with streams, the record is a snapshot whose name begins with this text.
inline constexpr std::string_view names_prefix = "casty.names/";

/// @thread  Any.
class stored_names {
 public:
  /// @param record  The name of the record in a journal.
  /// @param prefix  Of the names of the entities; with `is_single`, the whole name.
  stored_names(std::string record, std::string prefix, bool is_single) noexcept
      : record_(std::move(record)), prefix_(std::move(prefix)), is_single_(is_single) {}

  /// For a hosted type in a file or in memory. It does not wait for the disk. It does nothing for
  /// other journals.
  void check_in_file(const entity_kind& kind);
  /// Several actors may run it at the same time.
  ///
  /// @param kind  Outlives the task.
  /// @returns     The failure of the journal.
  [[nodiscard]] task<journal_status> check_in_journal(cell* self, const entity_kind* kind,
                                                      journal store);

  [[nodiscard]] bool is_checked() const noexcept { return is_checked_; }
  /// @throws  `casty::error` with schema_mismatch if the check has found a name that has moved.
  void require_same_names() const;
  /// The same for a snapshot that an entity is about to load.
  void require_same_names(const stored_type& snapshot, const std::string& entity) const;
  /// Whether the names of the state are where they were in this discarded snapshot. It is false for
  /// a default snapshot whose names no program has recorded.
  [[nodiscard]] bool has_same_names(const entity_code& code, const stored_type& snapshot) const;
  /// See `names_check`. False before the check.
  [[nodiscard]] bool has_new_cache() const noexcept { return is_checked_ && has_new_cache_; }
  /// The record that the storage has since the check. Empty before it.
  [[nodiscard]] names_record record() const { return is_checked_ ? names_ : names_record(); }

 private:
  [[nodiscard]] task<void> search_values(cell* self, journal store, names_check* check) const;
  /// False if another actor was first.
  bool keep_result(const names_check& check);

  std::string record_;
  std::string prefix_;
  bool is_single_;
  std::mutex mutex_;
  std::atomic<bool> is_checked_ = false;
  // Constant once `is_checked_` is set.
  std::string refusal_;
  names_record names_;
  misread_snapshots snapshots_;
  std::vector<stored_type> readable_caches_;
  bool has_new_cache_ = false;
};

}  // namespace casty::detail
