/// @file
/// Recognizes the name of a type as another compiler spells it.
///
/// g++ includes inline namespaces in a name, and clang omits them. Neither compiler provides the
/// other spelling at compile time. So a program writes its own spelling, and reads both.
#pragma once

#include <cstdint>
#include <string_view>
#include <typeinfo>

#include "casty/wire/schema.hpp"

namespace casty::wire::detail {

enum class spelled_by : std::uint8_t { user, gcc, clang };

// The compiler of a program may differ from the compiler of the library.
struct spelling {
  spelled_by author = spelled_by::user;
  const std::type_info* type = nullptr;  // for clang: its mangled name has the inline namespaces
};

#if !defined(__clang__)
template <class Type>
inline constexpr spelling spelling_of{spelled_by::gcc};
#elif defined(__cpp_rtti)
template <class Type>
inline constexpr spelling spelling_of{spelled_by::clang, &typeid(Type)};
#else
template <class Type>
inline constexpr spelling spelling_of{spelled_by::clang};
#endif
// A name from `casty::schema` has no other spelling, unless casty has derived it from a type.
template <class Type>
  requires(
      requires { schema<Type>::name; } && !requires { requires schema<Type>::is_derived_name; })
inline constexpr spelling spelling_of<Type>{};

// A name or a description of this program.
struct spelled_text {
  std::string_view text;
  spelling spelled;
};

// True if `other` is `own`, as another compiler or standard library writes it. Call it only where
// the alternative is an error: it may assume that a namespace such as `v1` is inline. It then
// writes a warning to stderr, once for each `own`.
[[nodiscard]] bool accept_spelling(const spelled_text& own, std::string_view other);

}  // namespace casty::wire::detail
