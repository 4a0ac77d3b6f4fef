/// @file
/// The place of a context that a behavior may keep; see docs/decisions/0107-kept-contexts.md.
///
/// Each chunk of cells ends with one word for each of its cells. The pages of these words are not
/// touched until an actor needs its word.
#pragma once

#include <cstddef>
#include <cstdint>

namespace casty::detail {

struct cell;

inline constexpr std::uint32_t cell_bytes = 120;
inline constexpr std::uint32_t cell_chunk_bytes = 256 * 1024;  // also its alignment
// The offset of the words in a chunk. The chunk's header and its cells come before it.
inline constexpr std::size_t contexts_offset =
    cell_chunk_bytes / (cell_bytes + sizeof(void*)) * cell_bytes;

[[nodiscard, gnu::always_inline]] inline void* context_place(cell* actor) noexcept {
  const auto offset =
      static_cast<std::uint32_t>(reinterpret_cast<std::uintptr_t>(actor) % cell_chunk_bytes);
  char* const chunk = reinterpret_cast<char*>(actor) - offset;
  return chunk + contexts_offset + (offset / cell_bytes * sizeof(void*));
}

}  // namespace casty::detail
