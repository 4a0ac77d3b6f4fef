/// @file
/// The counters, maps and sets of a data shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "ddata/format/operations.hpp"
#include "ddata/format/summary.hpp"
#include "ddata/shard/value_labels.hpp"

namespace casty::ddata {

class key_tables {
 public:
  explicit key_tables(value_labels& labels) noexcept : labels_(&labels) {}

  /// The bytes of the record must stay valid for the following calls of `apply`.
  void select(const record& selection) noexcept;
  /// Appends one reply.
  void apply(const record& operation, std::string& replies);

  /// About the size that `save` adds.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  void save(std::string& to) const;
  /// Takes the records of `save`, in order.
  ///
  /// @throws  `casty::error` with corrupt.
  void restore(const record& saved);
  void describe(shard_summary& to) const;

 private:
  using entry_table = std::map<std::string, data_value, std::less<>>;
  /// The keys of a map or set that are in this shard.
  struct map_part {
    std::uint64_t shards = 0;
    std::string key_schema = {};
    bool is_defined = false;  // by `define`, so the part stays when it is empty
    entry_table entries = {};
  };

  void change_counter(const record& operation, std::string& replies);
  void destroy(std::string& replies);
  /// False, with a reply, if the part has another definition than the selection.
  [[nodiscard]] bool find_part(std::string& replies);
  map_part& ensure_part();
  void apply_to_part(const record& operation, std::string& replies);
  [[nodiscard]] const data_value* find(std::string_view key) const;
  /// Both return whether the size has changed.
  /// The entry, and whether it is new.
  [[nodiscard]] std::pair<data_value*, bool> ensure_entry(std::string_view key);
  void assign(data_value& stored, std::string_view value);
  void put(const record& operation, std::string& replies);
  bool erase(std::string_view key);
  void reply_with_value(const data_value& value, std::string& replies) const;
  void compare_and_set(const record& operation, std::string& replies);
  void read_page(const record& operation, std::string& replies) const;

  value_labels* labels_;
  std::map<std::string, std::int64_t, std::less<>> counters_;
  std::map<std::string, map_part, std::less<>> parts_;
  std::size_t bytes_ = 0;

  record selection_;
  // Of the selection; null until an operation has found them.
  std::int64_t* counter_ = nullptr;
  map_part* part_ = nullptr;
};

}  // namespace casty::ddata
