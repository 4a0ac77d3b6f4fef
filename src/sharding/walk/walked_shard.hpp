/// @file
/// `walked_shard`: the position of the walk in one shard, while one owner has it in one epoch.
#pragma once

#include <cstdint>
#include <optional>

#include "sharding/storage/type_storage.hpp"
#include "sharding/walk/walk_position.hpp"

namespace casty::sharding {

/// The position is a snapshot in the storage of the shard, like the offset of a projection.
///
/// Invariants:
///  - No default snapshot is saved while the stored position is that of another program, even if
///    this one does not walk. Otherwise the other program would return, find its lap finished, and
///    keep that snapshot.
///  - A shard without entities stores no position, so an unused stream stays blank.
///
/// @thread  The thread of the walk.
class walked_shard {
 public:
  /// @param type  Outlives this object.
  walked_shard(detail::cell* walk, const type_storage& type, std::uint32_t number,
               const token_ptr& token, duration now);

  /// False if the position may be outdated: the shard has moved, or has had an import.
  [[nodiscard]] bool belongs_to(const token_ptr& token) const;
  /// False while the shard closes, or waits for its storage or for an import.
  [[nodiscard]] bool is_usable() const;
  /// An export postpones all snapshots.
  [[nodiscard]] bool is_frozen() const noexcept;
  [[nodiscard]] std::uint32_t number() const noexcept { return number_; }
  [[nodiscard]] std::uint64_t epoch() const noexcept { return epoch_; }
  /// Only while it `is_usable`.
  [[nodiscard]] const journal& store() const noexcept;

  /// When `update_storage` has work. The maximum: never, unless the position changes.
  [[nodiscard]] duration storage_due_at(bool walks) const;
  /// Loads or saves the position.
  ///
  /// @throws  `casty::error` with the failure of the journal.
  [[nodiscard]] task<void> update_storage(std::uint64_t program);

  /// When the next entity may be visited. The maximum: the lap is finished, or is not known yet.
  [[nodiscard]] duration visit_due_at() const noexcept;
  /// A new owner leaves the first seconds to its requests, and a failure is followed by a pause.
  [[nodiscard]] duration ready_at() const noexcept;
  void postpone(duration until) noexcept { retries_at_ = until; }

  [[nodiscard]] walk_position& position() noexcept { return position_; }
  [[nodiscard]] const walk_position& position() const noexcept { return position_; }
  void note_entity() noexcept { has_entities_ = true; }

  /// Whether the open page of names advances this shard.
  [[nodiscard]] bool is_on_page() const noexcept { return is_on_page_; }
  void set_on_page(bool is_on_page) noexcept { is_on_page_ = is_on_page; }
  /// Returns how often the next entity has failed in a row.
  [[nodiscard]] unsigned count_failure() noexcept { return ++failures_; }
  /// The same for all work in this shard, whatever the cause.
  [[nodiscard]] unsigned count_stall() noexcept { return ++stalls_; }
  void reset_failures() noexcept { failures_ = stalls_ = 0; }

 private:
  [[nodiscard]] bool is_owned() const noexcept;
  [[nodiscard]] task<void> load(std::uint64_t program);
  [[nodiscard]] task<void> save();

  detail::cell* walk_;
  const type_storage* type_;
  std::uint32_t number_;
  token_ptr token_;
  std::uint64_t epoch_;
  std::uint64_t import_id_ = 0;  // when the position was loaded

  walk_position position_;
  std::optional<walk_position> stored_;
  std::uint64_t stored_sequence_ = 0;
  duration begins_at_;
  duration retries_at_;
  duration saves_at_;
  unsigned failures_ = 0;
  unsigned stalls_ = 0;
  bool is_loaded_ = false;
  bool has_entities_ = false;
  bool is_on_page_ = false;
};

}  // namespace casty::sharding
