/// @file
/// Limits the operations that are open on a node.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace casty::ddata {

/// One shard may use the whole limit. Beyond it, each other shard still gets its equal share, up to
/// twice the limit in all. So a shard that waits for a failover does not stop the others.
///
/// An amount has the operations in its upper bits, and their bytes in the lower ones.
///
/// @thread  Any.
class operation_budget {
 public:
  static constexpr std::uint64_t operations_max = 65'536;
  static constexpr std::uint64_t bytes_max = std::uint64_t{64} << 20U;

  class share {
   public:
    /// Returns the amount for `give_back`, or 0 if the operation does not fit.
    [[nodiscard]] std::uint64_t take(std::size_t bytes) noexcept {
      const std::uint64_t amount = one_operation + bytes;
      const std::uint64_t own = used_.fetch_add(amount, std::memory_order_relaxed);
      const std::uint64_t total =
          whole_->used_.fetch_add(amount, std::memory_order_relaxed) + amount;
      if (fits(total, 1, 1) ||
          (fits(total, 2, 1) && (own == 0 || fits(own + amount, 1, whole_->shares_.size())))) {
        return amount;
      }
      give_back(amount);
      return 0;
    }
    void give_back(std::uint64_t amount) noexcept {
      used_.fetch_sub(amount, std::memory_order_relaxed);
      whole_->used_.fetch_sub(amount, std::memory_order_relaxed);
    }

   private:
    friend operation_budget;

    operation_budget* whole_ = nullptr;
    std::atomic<std::uint64_t> used_ = 0;
  };

  explicit operation_budget(std::uint32_t num_shards) : shares_(num_shards) {
    for (share& each : shares_) {
      each.whole_ = this;
    }
  }

  [[nodiscard]] share& of(std::uint32_t shard) noexcept { return shares_[shard]; }
  [[nodiscard]] std::uint64_t operations() const noexcept { return used_ / one_operation; }

 private:
  static constexpr std::uint64_t one_operation = std::uint64_t{1} << 40U;

  /// Whether an amount is within this fraction of the limits.
  [[nodiscard]] static constexpr bool fits(std::uint64_t amount, std::uint64_t numerator,
                                           std::uint64_t denominator) noexcept {
    return amount / one_operation <= operations_max * numerator / denominator &&
           amount % one_operation <= bytes_max * numerator / denominator;
  }

  std::atomic<std::uint64_t> used_ = 0;
  std::vector<share> shares_;
};

}  // namespace casty::ddata
