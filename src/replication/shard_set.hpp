/// @file
/// A set of shards whose operations do not visit the other shards of the type.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace casty::replication {

class shard_set {
 public:
  explicit shard_set(std::size_t num_shards) : is_listed_(num_shards) {}

  /// In the order of their insertion, or of the last `sort`.
  [[nodiscard]] const std::vector<std::uint32_t>& shards() const noexcept { return shards_; }

  void insert(std::uint32_t shard) {
    if (is_listed_[shard] == 0) {
      shards_.push_back(shard);
      is_listed_[shard] = 1;
    }
  }
  void sort() { std::ranges::sort(shards_); }
  template <class Predicate>
  void erase_if(const Predicate& is_erased) {
    std::erase_if(shards_, [&](std::uint32_t shard) {
      is_listed_[shard] = is_erased(shard) ? 0 : 1;
      return is_listed_[shard] == 0;
    });
  }
  /// Removes each shard and then visits it, until the set is empty.
  template <class Visit>
  void drain(const Visit& visit) {
    // NOLINTNEXTLINE(modernize-loop-convert): a visit may insert shards
    for (std::size_t at = 0; at < shards_.size(); ++at) {
      const std::uint32_t shard = shards_[at];
      is_listed_[shard] = 0;
      visit(shard);
    }
    shards_.clear();
  }

 private:
  std::vector<std::uint32_t> shards_;
  std::vector<std::uint8_t> is_listed_;  // by shard
};

}  // namespace casty::replication
