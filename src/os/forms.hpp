/// @file
/// Chooses between the calls of Linux and those of POSIX.
///
/// Only this folder includes headers of the operating system. Its own headers include none, apart
/// from those of Asio. A function that returns `int` returns 0 or an error number, unless it says
/// otherwise.
#pragma once

// Meson's `-Dos=posix` defines CASTY_OS_POSIX, so that tests on Linux run the code of macOS.
#if defined(__linux__) && !defined(CASTY_OS_POSIX)
#define CASTY_OS_LINUX 1
#else
#define CASTY_OS_LINUX 0
#endif

namespace casty::os {

inline constexpr bool uses_calls_of_linux = CASTY_OS_LINUX != 0;

}  // namespace casty::os
