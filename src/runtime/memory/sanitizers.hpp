/// @file
/// Support for the address and leak sanitizers, also if only the program is built with them.
///
/// The sanitizers do not see into memory that casty maps itself. So blocks bypass the pool, and
/// free cells are poisoned.
#pragma once

#if defined(__SANITIZE_ADDRESS__)
#define CASTY_RUNTIME_ASAN 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define CASTY_RUNTIME_ASAN 1
#endif
#endif

#include <cstddef>

// Null in a process without the sanitizer. The linker of macOS refuses such references, so there
// casty supports the sanitizer only if it is built with it.
#if defined(__ELF__) || defined(CASTY_RUNTIME_ASAN)
#define CASTY_FINDS_SANITIZERS 1
extern "C" {
[[gnu::weak]] void __asan_poison_memory_region(const volatile void* at, std::size_t bytes);
[[gnu::weak]] void __asan_unpoison_memory_region(const volatile void* at, std::size_t bytes);
[[gnu::weak]] void __lsan_register_root_region(const void* at, std::size_t bytes);
}
#endif

namespace casty::detail {

#ifdef CASTY_RUNTIME_ASAN
inline constexpr bool is_built_with_address_sanitizer = true;
#else
inline constexpr bool is_built_with_address_sanitizer = false;
#endif

#ifdef CASTY_FINDS_SANITIZERS

[[nodiscard]] inline bool has_address_sanitizer() noexcept {
  return &__asan_poison_memory_region != nullptr;
}
// The address sanitizer includes the leak sanitizer.
[[nodiscard]] inline bool has_leak_sanitizer() noexcept {
  return &__lsan_register_root_region != nullptr;
}

inline void poison(void* at, std::size_t bytes) noexcept {
  if (has_address_sanitizer()) [[unlikely]] {
    __asan_poison_memory_region(at, bytes);
  }
}
inline void unpoison(void* at, std::size_t bytes) noexcept {
  if (has_address_sanitizer()) [[unlikely]] {
    __asan_unpoison_memory_region(at, bytes);
  }
}

/// Objects to which this memory points are not leaks: actors may still run when the process exits.
/// An instrumented casty reports them, so that its tests find an actor that was never destroyed.
inline void search_for_pointers(const void* at, std::size_t bytes) noexcept {
  if (has_leak_sanitizer() && !is_built_with_address_sanitizer) {
    __lsan_register_root_region(at, bytes);
  }
}

#else

[[nodiscard]] inline bool has_address_sanitizer() noexcept { return false; }
[[nodiscard]] inline bool has_leak_sanitizer() noexcept { return false; }
inline void poison(void* /*at*/, std::size_t /*bytes*/) noexcept {}
inline void unpoison(void* /*at*/, std::size_t /*bytes*/) noexcept {}
inline void search_for_pointers(const void* /*at*/, std::size_t /*bytes*/) noexcept {}

#endif

[[nodiscard]] inline bool blocks_bypass_the_pool() noexcept { return has_leak_sanitizer(); }

}  // namespace casty::detail
