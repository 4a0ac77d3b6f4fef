/// @file
/// `kept_streams`: the data of a stream store in memory, or on a simulated disk.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "persistence/streams/stream_copy.hpp"

namespace casty::streams {

/// A value with the synchronous operations of `stream_store`.
///
/// @thread  One at a time.
class kept_streams {
 public:
  /// By shard and number.
  using history_table = std::map<std::pair<std::uint32_t, std::uint64_t>, stream_copy>;

  explicit kept_streams(std::string type) noexcept : type_(std::move(type)) {}

  [[nodiscard]] const std::string& type() const noexcept { return type_; }
  /// 0 before the first `describe`.
  [[nodiscard]] store_id id() const noexcept { return id_; }
  [[nodiscard]] std::uint32_t num_shards() const noexcept { return num_shards_; }
  [[nodiscard]] const store_list& list() const noexcept { return list_; }
  /// By shard. Empty copies may be missing.
  [[nodiscard]] const std::unordered_map<std::uint32_t, stream_copy>& copies() const noexcept {
    return copies_;
  }
  /// An empty copy if the store has none of this shard.
  [[nodiscard]] const stream_copy& copy(std::uint32_t shard) const noexcept;
  [[nodiscard]] const history_table& histories() const noexcept { return histories_; }

  [[nodiscard]] journal_contents::replicated_type contents() const;

  /// The first `describe` fixes the number of shards.
  [[nodiscard]] journal_status check_num_shards(std::uint32_t num_shards) const;
  [[nodiscard]] store_description describe(store_id new_id, std::uint32_t num_shards);
  [[nodiscard]] journal_status write(const store_write& write);
  /// For the store in a backup.
  void replace_id(store_id new_id) noexcept { id_ = new_id; }
  /// For simulations. The copy counts as damaged until it is set aside or erased.
  void damage(std::uint32_t shard) { damaged_.insert(shard); }
  [[nodiscard]] const std::set<std::uint32_t>& damaged() const noexcept { return damaged_; }

 private:
  void apply(const stream_change& change);

  std::string type_;
  store_id id_ = 0;
  std::uint32_t num_shards_ = 0;
  store_list list_;
  std::unordered_map<std::uint32_t, stream_copy> copies_;
  history_table histories_;
  std::set<std::uint32_t> damaged_;
};

}  // namespace casty::streams
