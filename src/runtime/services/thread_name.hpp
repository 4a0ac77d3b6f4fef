/// @file
/// Names the threads of casty for `top`, `gdb` and profilers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdio>

#include "os/threads.hpp"

namespace casty::detail {

/// The limit of Linux, with the null character.
inline constexpr std::size_t thread_name_bytes_max = 16;

/// Each thread of casty begins with this call. Threads that it starts inherit the name.
template <std::size_t Bytes>
  requires(Bytes <= thread_name_bytes_max)
void name_this_thread(const char (&name)[Bytes]) noexcept {
  os::set_thread_name(name);
}

/// Appends `number` to the name. Digits beyond the limit are cut off.
inline void name_this_thread(const char* prefix, unsigned number) noexcept {
  std::array<char, 2 * thread_name_bytes_max> name = {};
  (void)std::snprintf(name.data(), name.size(), "%s%u", prefix, number);
  os::set_thread_name(name.data());
}

}  // namespace casty::detail
