/// @file
/// `stream_copy`: one copy of a stream in memory, with its compaction and an index by entity.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "persistence/streams/stream_store.hpp"

namespace casty::streams {

/// Its functions are those of `stream_store`, for one shard. Copies share their records.
///
/// @thread  One at a time.
class stream_copy {
 public:
  [[nodiscard]] const copy_state& state() const noexcept { return state_; }
  /// All records that compaction has left, visible or not, in ascending order.
  [[nodiscard]] std::vector<record_ptr> records() const;

  /// Makes a change that `check_changes` has accepted.
  void apply(const stream_change& change);

  [[nodiscard]] stream_page read(std::uint64_t previous, std::size_t bytes_max) const;
  [[nodiscard]] event_page load(std::string_view entity, std::uint64_t previous,
                                std::size_t count_max) const;
  [[nodiscard]] snapshot_result load_snapshot(std::string_view entity) const;
  [[nodiscard]] entity_page entities(std::string_view previous, std::size_t count_max) const;
  [[nodiscard]] event_stream_page events(std::uint64_t previous, std::size_t count_max) const;

 private:
  struct slot {
    std::uint64_t index;
    record_ptr record;  // null after compaction
  };

  // The visible records of an entity. `slots_` owns them.
  struct entity_index {
    std::vector<const stream_record*> events;
    std::size_t removed_events = 0;               // the first ones of `events`, which are freed
    std::vector<const stream_record*> snapshots;  // by sequence number
    const stream_record* deletion = nullptr;
    std::uint64_t last = 0;

    [[nodiscard]] std::uint64_t deleted() const noexcept {
      return deletion == nullptr ? 0 : deletion->number;
    }
  };

  struct name_hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const {
      return std::hash<std::string_view>()(name);
    }
  };

  [[nodiscard]] std::size_t slots_up_to(std::uint64_t index) const noexcept;
  void make_visible(const stream_record& record);
  void add_snapshot(entity_index& entity, const stream_record& snapshot);
  void add_deletion(entity_index& entity, const stream_record& deletion);
  void remove(const stream_record& record) noexcept;
  void drop_empty_slots();

  copy_state state_;
  std::vector<slot> slots_;        // by index
  std::size_t visible_slots_ = 0;  // the first ones
  std::size_t empty_slots_ = 0;    // all of them are visible
  boost::unordered_flat_map<std::string, entity_index, name_hash, std::equal_to<>> entities_;
  // The names for `entities`, which moves new ones into the set. Few copies need their order.
  mutable std::set<std::string, std::less<>> listed_;
  mutable std::vector<std::string> newly_listed_;
};

}  // namespace casty::streams
