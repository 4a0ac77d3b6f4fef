/// @file
/// A batch: transactions that are settled and stored together.
#pragma once

#include <cstddef>
#include <memory_resource>
#include <string_view>
#include <vector>

#include "ledger/transaction.hpp"

namespace ledger {

/// Stores copies of the texts in its transactions.
class batch {
 public:
  void add(transaction next) {
    next.account = kept(next.account);
    next.other_account = kept(next.other_account);
    transactions_.push_back(next);
  }
  [[nodiscard]] bool is_full() const noexcept {
    return transactions_.size() >= transactions_max || text_bytes_ >= text_bytes_max;
  }
  [[nodiscard]] const std::vector<transaction>& transactions() const noexcept {
    return transactions_;
  }
  void clear() noexcept {
    transactions_.clear();
    text_bytes_ = 0;
    texts_.release();
  }

 private:
  // Large enough that the time for waiting for the disk between two batches is small.
  static constexpr std::size_t transactions_max = 32'768;
  // The events of one account must fit into one write of a replicated journal, which has 8 MiB.
  static constexpr std::size_t text_bytes_max = 4'000'000;

  [[nodiscard]] std::string_view kept(std::string_view text) {
    auto* at = static_cast<char*>(texts_.allocate(text.size() + 1, 1));
    text.copy(at, text.size());
    text_bytes_ += text.size();
    return {at, text.size()};
  }

  std::vector<transaction> transactions_;
  std::size_t text_bytes_ = 0;
  std::pmr::monotonic_buffer_resource texts_;
};

}  // namespace ledger
