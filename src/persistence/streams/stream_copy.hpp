/// @file
/// `stream_copy`: one copy of a stream in memory, with its compaction and an index by entity.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "persistence/streams/packed_record.hpp"
#include "persistence/streams/stream_store.hpp"

namespace casty::streams {

/// Its functions are those of `stream_store`, for one shard.
///
/// @cost    32 to 46 bytes for a record with one empty event.
/// @thread  One at a time.
class stream_copy {
 public:
  [[nodiscard]] const copy_state& state() const noexcept { return state_; }
  /// Of all values that the copy has or had.
  [[nodiscard]] std::vector<stored_type> types() const;

  /// Makes an append or a truncation that `check_changes` has accepted.
  void apply(const stream_change& change);

  [[nodiscard]] stream_page read(std::uint64_t previous, std::size_t bytes_max) const;
  [[nodiscard]] event_page load(std::string_view entity, std::uint64_t previous,
                                std::size_t count_max) const;
  [[nodiscard]] snapshot_result load_snapshot(std::string_view entity) const;
  [[nodiscard]] entity_page entities(std::string_view previous, std::size_t count_max) const;
  [[nodiscard]] event_stream_page events(std::uint64_t previous, std::size_t count_max) const;

 private:
  // The visible records of an entity, as positions in `slots_`.
  struct entity_index {
    std::string name = {};
    std::vector<std::size_t> events = {};
    std::size_t removed_events = 0;           // the first ones of `events`, which are not valid
    std::vector<std::size_t> snapshots = {};  // by sequence number
    std::optional<std::size_t> deletion = {};
    std::uint64_t deleted = 0;  // the number of the deletion
    std::uint64_t last = 0;
  };

  struct name_hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const {
      return std::hash<std::string_view>()(name);
    }
  };

  [[nodiscard]] std::size_t slots_up_to(std::uint64_t index) const noexcept;
  /// Returns a large record itself, or else `buffer`.
  [[nodiscard]] const stream_record& record_at(std::size_t slot, stream_record& buffer) const;
  void append(const record_ptr& record);
  void make_visible(std::size_t slot);
  void add_snapshot(std::size_t slot, const packed_record::head& snapshot);
  void add_deletion(std::size_t slot, const packed_record::head& deletion);
  void remove(std::size_t slot) noexcept;
  void drop_empty_slots();

  copy_state state_;
  std::vector<packed_record> slots_;                   // by index; empty after compaction
  std::size_t visible_slots_ = 0;                      // the first ones
  std::size_t empty_slots_ = 0;                        // all of them are visible
  std::map<std::uint64_t, record_ptr> large_records_;  // by index
  std::vector<stored_type> types_;
  std::vector<entity_index> entities_;
  boost::unordered_flat_map<std::string, std::size_t, name_hash, std::equal_to<>> entity_numbers_;
  // The names for `entities`, which moves new ones into the set. Few copies need their order.
  mutable std::set<std::string, std::less<>> listed_;
  mutable std::vector<std::size_t> newly_listed_;
};

}  // namespace casty::streams
