/// @file
/// The entries of a wake list and their events, without I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "persistence/messages/wake_host.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

using detail::entity_work;
using detail::never_due;
using detail::wake_ticket;
using detail::wall_ms;

/// The event of a wake list. Journals contain it, and release 0.7 refuses further fields.
struct wake_record {
  static constexpr fixed_name stored_name{"casty.wake"};

  /// With ids of 1 KiB, an event stays below the limit of a replicated write.
  static constexpr std::size_t entries_max = 2000;

  std::uint64_t list = 0;  // a random id; 0 after an import: the first owner chooses it
  wake_ticket last_ticket = {};
  wall_ms latest_time = 0;  // that an owner has seen
  /// By the id of the entity. Each replaces the earlier one; `never_due` removes it.
  std::vector<std::pair<std::string, entity_work>> entries = {};
};

/// The only event of `storage_layout::wake_layout_entity`.
struct wake_layout {
  static constexpr fixed_name stored_name{"casty.wake_layout"};

  std::uint32_t num_shards = 0;
};

struct wake_figures {
  std::int64_t scheduled = 0;  // entities with work
  std::int64_t late = 0;       // of these; by more than a second
  std::int64_t open_deliveries = 0;
  std::int64_t poison_messages = 0;
};

/// An entry is never later than the work of its entity. A needless wake-up does no harm.
///
/// A **checkpoint** stores all entries again, over several events. The events before it can then be
/// deleted, so a replay may begin with any event. A checkpoint is due when most stored entries are
/// outdated, or when the list is scattered over many small events.
class wake_entries {
 public:
  void replay(const wake_record& record);
  /// Ends the replay.
  void open(std::uint64_t epoch, std::uint64_t new_id);

  [[nodiscard]] std::uint64_t id() const noexcept { return id_; }
  [[nodiscard]] bool contains(const std::string& entity) const { return entries_.contains(entity); }
  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }
  /// The senders have stored the receipts for all lower tickets, and will not use them again.
  [[nodiscard]] wake_ticket floor() const noexcept;
  [[nodiscard]] wake_figures figures(wall_ms now) const;

  /// The entry is in the next record. The ticket is valid when that is written.
  [[nodiscard]] wake_ticket announce(const std::string& entity, wall_ms due, bool has_deliveries);
  /// Wakes the entity by this time. The entry is stored later.
  void hasten(const std::string& entity, wall_ms due);
  /// Ends the backoff of all entities with open deliveries or poison reminders.
  void hasten_retries(wall_ms now);
  /// If the clock has jumped back, all entities wake to correct their intervals.
  void see_time(wall_ms now);

  /// An entity with a poison reminder, or an empty text.
  [[nodiscard]] std::string poison_entity() const {
    return poison_entities_.empty() ? std::string() : *poison_entities_.begin();
  }

  [[nodiscard]] wall_ms next_wake_up() const noexcept;
  [[nodiscard]] bool is_waking() const noexcept { return !open_.empty(); }
  /// Opens the next wake-up, and returns its entity.
  [[nodiscard]] std::string begin_wake_up();
  /// Returns the next time of the entity.
  wall_ms reported(const std::string& entity, const entity_work& work);
  void failed(const std::string& entity, wall_ms now);
  /// Since the first of the wake-ups that have failed in a row.
  [[nodiscard]] duration failing_for(const std::string& entity, wall_ms now) const;

  [[nodiscard]] bool has_changes() const noexcept { return !changed_.empty() || checkpoint_; }
  /// The next record begins a checkpoint, so it is worth writing even without changes.
  [[nodiscard]] bool is_scattered() const noexcept;
  /// @param previous  The sequence number of the last event.
  [[nodiscard]] wake_record take_record(std::uint64_t previous);
  /// Whether the record that is being written completes a checkpoint.
  [[nodiscard]] bool ends_checkpoint() const noexcept { return replaced_ != 0; }
  /// Returns the sequence number up to which events can be deleted; 0: none.
  [[nodiscard]] std::uint64_t written() noexcept;

 private:
  struct entry {
    entity_work work;
    wall_ms wakes_at = never_due;  // later than `work.due` after a failure
  };
  struct checkpoint {
    std::uint64_t previous;
    std::string next_entity = {};
  };

  void set(const std::string& entity, const entity_work& work, wall_ms wakes_at);
  void lower(const std::string& entity, const entity_work& added);
  [[nodiscard]] entity_work work_of(const std::string& entity) const;

  std::uint64_t id_ = 0;
  wake_ticket last_ticket_;
  wake_ticket written_ticket_;
  wall_ms latest_time_ = 0;
  std::map<std::string, entry> entries_;
  std::set<std::pair<wall_ms, std::string_view>> queue_;  // without the open wake-ups
  std::multiset<wake_ticket> open_tickets_;
  // With the work that was announced since the wake-up began. The report may not include it.
  std::map<std::string, entity_work> open_;
  std::map<std::string, wall_ms> failing_since_;
  wake_figures sums_;
  std::set<std::string> poison_entities_;

  std::vector<std::string> announced_;
  std::set<std::string> changed_;
  std::size_t stored_entries_ = 0;  // since the last checkpoint began
  std::size_t stored_records_ = 0;  // likewise
  std::optional<checkpoint> checkpoint_;
  std::uint64_t replaced_ = 0;
};

}  // namespace casty::sharding
