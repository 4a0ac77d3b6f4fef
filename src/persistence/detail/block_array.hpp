/// @file
/// `block_array`: an array with a fixed capacity, whose memory is in blocks of one size.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace casty::detail {

/// When many contiguous arrays grow in small steps, the allocator cannot reuse the memory that they
/// free, and the process needs nearly twice their size. Equal blocks always fit the next request.
template <class Value>
class block_array {
 public:
  block_array() noexcept = default;
  explicit block_array(std::size_t capacity) : blocks_((capacity + block_size - 1) / block_size) {
    for (std::size_t at = 0; at < blocks_.size(); ++at) {
      blocks_[at].resize(std::min(block_size, capacity - (at * block_size)));
    }
  }

  [[nodiscard]] Value& operator[](std::size_t at) noexcept {
    return blocks_[at / block_size][at % block_size];
  }
  [[nodiscard]] const Value& operator[](std::size_t at) const noexcept {
    return blocks_[at / block_size][at % block_size];
  }
  /// The array must not be full.
  void push_back(Value&& added) noexcept { (*this)[size_++] = std::move(added); }

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] std::size_t capacity() const noexcept {
    return blocks_.empty() ? 0 : ((blocks_.size() - 1) * block_size) + blocks_.back().size();
  }
  [[nodiscard]] std::size_t heap_bytes() const noexcept {
    return (capacity() * sizeof(Value)) + (blocks_.capacity() * sizeof(std::vector<Value>));
  }

 private:
  static constexpr std::size_t block_size = 64;

  std::vector<std::vector<Value>> blocks_;  // only the last one may be shorter
  std::size_t size_ = 0;
};

}  // namespace casty::detail
