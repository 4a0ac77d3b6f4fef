/// @file
/// Estimates the memory of a request before it is decoded. Three bytes of JSON can stand for an
/// element of any size.
#pragma once

#include <bit>
#include <cstddef>

#include "wire/form_tree.hpp"

namespace casty::wire {

/// Counts a message twice, because its ask keeps the original for retries and sends a copy. It
/// cannot see the memory that constructors and default member initializers allocate.
class memory_estimate {
 public:
  explicit memory_estimate(const form& message) noexcept { add(message.object_bytes); }

  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

  void add_text(const form& type, std::size_t length) noexcept {
    const std::size_t inline_bytes = type.kind == form_kind::bytes ? 0 : short_string_bytes;
    add(length > inline_bytes ? length + allocation_bytes : 0);
    if (type.kind == form_kind::bytes && !type.has(detail::type_trait::vector)) {
      add(type.has(detail::type_trait::deque) ? deque_bytes : length * node_bytes);
    }
  }

  /// Call it once for each container, also for an empty one.
  void add_container(const form& type) noexcept {
    add(type.has(detail::type_trait::deque) ? deque_bytes + type.parts.front()->object_bytes : 0);
  }

  void add_element(const form& container, std::size_t position) noexcept {
    std::size_t size = 0;
    for (const form* const each : container.parts) {
      size += each->object_bytes;
    }
    if (container.has(detail::type_trait::vector)) {
      // The decoder's vector doubles its capacity, whereas the copy has no spare capacity.
      const std::size_t added_capacity = std::has_single_bit(position) ? position : 0;
      bytes_ += position == 0 ? 2 * (size + allocation_bytes) : (1 + added_capacity) * size;
    } else if (!container.is_array()) {
      add(size + (container.has(detail::type_trait::deque) ? 0 : node_bytes));
    }
  }

 private:
  static constexpr std::size_t short_string_bytes = 15;
  static constexpr std::size_t allocation_bytes = 24;  // the allocator's header and rounding
  static constexpr std::size_t node_bytes = 32 + allocation_bytes;  // links, or hash and buckets
#ifdef _LIBCPP_VERSION
  static constexpr std::size_t deque_block_bytes = 4096;
#else
  static constexpr std::size_t deque_block_bytes = 512;
#endif
  // The first block, and the table of blocks.
  static constexpr std::size_t deque_bytes = deque_block_bytes + 64 + (2 * allocation_bytes);

  void add(std::size_t bytes) noexcept { bytes_ += 2 * bytes; }

  std::size_t bytes_ = 0;
};

}  // namespace casty::wire
