/// @file
/// The counters, maps and sets of a data shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "ddata/format/fields.hpp"
#include "ddata/format/summary.hpp"
#include "ddata/shard/feed.hpp"
#include "ddata/shard/lifetimes.hpp"
#include "ddata/shard/value_labels.hpp"

namespace casty::ddata {

class key_tables {
 public:
  key_tables(value_labels& labels, feed& watches) noexcept : labels_(&labels), feed_(&watches) {}

  /// Its bytes must stay valid for the following calls of `apply`.
  void select(const selection_fields& selection) noexcept;
  /// Appends one reply.
  void apply(const record& operation, const terms_fields& terms, std::string& replies);
  /// Removes the entries and counters that have expired. It ends the selection.
  void advance_to(duration now);
  [[nodiscard]] duration first_deadline() const noexcept { return lifetimes_.first_deadline(); }

  /// About the size that `save` adds.
  [[nodiscard]] std::size_t bytes() const noexcept {
    return bytes_ + (lifetimes_.size() * sizeof(duration));
  }
  void save(std::string& to) const;
  /// Takes the records of `save`, in order.
  ///
  /// @throws  `casty::error` with corrupt.
  void restore(const record& saved);
  void describe(shard_summary& to) const;
  /// Appends until `to` has `rows_max` rows.
  void list(std::vector<listed_structure>& to, const list_range& range) const;

 private:
  using counter_table = std::map<std::string, std::int64_t, std::less<>>;
  using entry_table = std::map<std::string, data_value, std::less<>>;
  using entry = entry_table::value_type;
  /// The keys of a map or set that are in this shard.
  struct map_part {
    std::uint64_t shards = 0;
    std::string key_schema = {};
    bool is_defined = false;  // by `define`, so the part stays when it is empty
    entry_table entries = {};
  };

  [[nodiscard]] bool find_counter();
  void change_counter(const record& operation, std::string& replies);
  void expire(std::string_view key, std::string& replies);
  /// Returns whether it had content.
  bool destroy();
  /// False, with a reply, if the part has another definition than the selection.
  [[nodiscard]] bool find_part(std::string& replies);
  map_part& ensure_part();
  void apply_to_part(const record& operation, std::string& replies);
  [[nodiscard]] const entry* find(std::string_view key) const;
  /// The entry, and whether it is new.
  [[nodiscard]] std::pair<entry*, bool> ensure_entry(std::string_view key);
  void assign(entry& changed, std::string_view value);
  void put(const put_fields& wanted, std::string& replies);
  bool erase(std::string_view key);
  /// The same without an entry in the feed.
  bool remove(std::string_view key);
  void reply_with_value(const data_value& value, std::string& replies) const;
  void compare_and_set(const comparison_fields& wanted, std::string& replies);
  void read_page(const page_fields& wanted, std::string& replies) const;

  value_labels* labels_;
  feed* feed_;
  counter_table counters_;
  std::map<std::string, map_part, std::less<>> parts_;
  lifetimes lifetimes_;
  duration now_;
  std::size_t bytes_ = 0;

  selection_fields selection_;
  duration deadline_;  // from the terms of the current operation; 0: none
  // Of the selection; null until an operation has found them.
  counter_table::value_type* counter_ = nullptr;
  map_part* part_ = nullptr;
  const std::string* part_id_ = nullptr;  // its key in `parts_`
};

}  // namespace casty::ddata
