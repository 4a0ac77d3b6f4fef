/// @file
/// The places of a context, which lasts until its actor stops; see
/// docs/decisions/0107-kept-contexts.md.
///
/// Each chunk of cells ends with one word for each of its cells. The pages of these words are not
/// touched until an actor needs its word.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>

namespace casty {

template <class Protocol>
class actor_context;

}  // namespace casty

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

template <class Protocol>
[[nodiscard, gnu::always_inline]] inline actor_context<Protocol>& context_beside_cell(cell* actor) {
  static_assert(sizeof(actor_context<Protocol>) == sizeof(cell*));
  // Written only once, because actors of other workers may share the cache line.
  void* const place = detail::context_place(actor);
  cell* known = nullptr;
  __builtin_memcpy(static_cast<void*>(&known), place, sizeof(cell*));
  if (known != actor) [[unlikely]] {
    ::new (place) actor_context<Protocol>(actor);
  }
  return *__builtin_launder(static_cast<actor_context<Protocol>*>(place));
}

// Storage for a context in the extension of the cell.
[[nodiscard]] void* stable_context(cell* self);

// For code that needs the extension anyway: setups, hooks, coroutines and entities.
template <class Protocol>
[[nodiscard, gnu::always_inline]] inline actor_context<Protocol>& context_in_extension(
    cell* actor) {
  return *::new (detail::stable_context(actor)) actor_context<Protocol>(actor);
}

}  // namespace casty::detail
