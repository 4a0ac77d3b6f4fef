/// @file
/// An allocator for short-lived containers on hot paths. It takes small sizes from the block pool.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "casty/core/detail/block.hpp"

namespace casty::detail {

/// @thread  Any; another thread may free the memory.
template <class Element>
struct block_allocator {
  using value_type = Element;

  block_allocator() = default;
  template <class Other>
  // NOLINTNEXTLINE(google-explicit-constructor): containers convert their allocators
  block_allocator(const block_allocator<Other>& /*other*/) noexcept {}

  [[nodiscard]] Element* allocate(std::size_t count) {
    static_assert(alignof(Element) <= block_unit);
    return is_pooled(count) ? static_cast<Element*>(allocate_block(bytes_of(count)))
                            : std::allocator<Element>().allocate(count);
  }
  void deallocate(Element* elements, std::size_t count) noexcept {
    if (is_pooled(count)) {
      free_block(elements, bytes_of(count));
    } else {
      std::allocator<Element>().deallocate(elements, count);
    }
  }

  friend bool operator==(const block_allocator&, const block_allocator&) = default;

 private:
  [[nodiscard]] static constexpr bool is_pooled(std::size_t count) noexcept {
    return count != 0 && count <= std::size_t{pooled_units} * block_unit / sizeof(Element);
  }
  [[nodiscard]] static constexpr std::uint32_t bytes_of(std::size_t count) noexcept {
    return static_cast<std::uint32_t>(count * sizeof(Element));
  }
};

}  // namespace casty::detail
