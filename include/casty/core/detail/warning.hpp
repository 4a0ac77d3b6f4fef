/// @file
/// Gives a compiler warning about a user's types, from within a template.
///
/// A warning is a class template over the offending types, with a deprecated function:
///
///     template <class...>
///     [[deprecated("casty::<name>: <fact>; <remedy>")]]
///     static constexpr void warning() {}
#pragma once

// g++ omits warnings whose place is in a system header, as all headers below /usr are. A line
// marker without flags makes the rest of this file an ordinary header again. Such a marker is an
// extension, so it must itself stand in a system header to pass -Wpedantic.
#if defined(__GNUC__) && !defined(__clang__) && __INCLUDE_LEVEL__ > 0
#pragma GCC system_header
# 17 __FILE__
#endif

namespace casty::detail {

template <class Warning>
constexpr void warn() noexcept {
#if defined(__clang__)  // prints the arguments of a function, but not those of its class
  Warning::template warning<Warning>();
#else
  Warning::warning();
#endif
}

}  // namespace casty::detail
