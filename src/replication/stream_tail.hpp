/// @file
/// The records of a primary that are not confirmed yet. Copies that are in step get them from here,
/// without a read of the store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <utility>

#include "core/check.hpp"
#include "persistence/streams/stream_record.hpp"

namespace casty::replication {

class stream_tail {
 public:
  /// @param first  The record that begins the epoch.
  explicit stream_tail(streams::record_ptr first) : previous_(first->index - 1) {
    push(std::move(first));
  }

  /// The index before the first record.
  [[nodiscard]] std::uint64_t previous() const noexcept { return previous_; }
  [[nodiscard]] std::uint64_t end() const noexcept {
    return records_.empty() ? previous_ : records_.back()->index;
  }
  [[nodiscard]] bool empty() const noexcept { return records_.empty(); }
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  /// A tail has at most 4 MiB, or one larger record.
  [[nodiscard]] bool has_space_for(const streams::stream_record& record) const noexcept {
    return records_.empty() || bytes_ + streams::bytes_of(record) <= bytes_max;
  }

  void push(streams::record_ptr record) {
    CASTY_CHECK(record->index > end(), "the indexes of a stream ascend");
    bytes_ += streams::bytes_of(*record);
    records_.push_back(std::move(record));
  }
  void remove_to(std::uint64_t index) {
    for (; !records_.empty() && records_.front()->index <= index; records_.pop_front()) {
      previous_ = records_.front()->index;
      bytes_ -= streams::bytes_of(*records_.front());
    }
  }
  [[nodiscard]] streams::record_list records_above(std::uint64_t index) const {
    auto first = records_.end();  // usually only the last record is new
    while (first != records_.begin() && (*std::prev(first))->index > index) {
      --first;
    }
    return {first, records_.end()};
  }

 private:
  static constexpr std::size_t bytes_max = std::size_t{4} << 20U;

  std::uint64_t previous_;
  std::size_t bytes_ = 0;
  std::deque<streams::record_ptr> records_;
};

}  // namespace casty::replication
