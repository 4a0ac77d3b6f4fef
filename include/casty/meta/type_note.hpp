/// @file
/// Records a type during overload resolution, so that later code can name it.
#pragma once

#include <type_traits>

// g++ warns that the friend of `type_note` is not a template, and for a subject in an anonymous
// namespace also that it may stay undefined. Both are intended. A precompiled header would lose a
// pragma for these warnings.
#if defined(__GNUC__) && !defined(__clang__) && __INCLUDE_LEVEL__ > 0
#pragma GCC system_header
#endif

namespace casty::meta::detail {

// Instantiating `write_type_note<Note, Type>` defines `noted_type(Note)`, whose result then names
// `Type`.
template <class Subject, unsigned Position>
struct type_note {
  friend auto noted_type(type_note);
};
template <class Note, class Type>
struct write_type_note {
  friend auto noted_type(Note /*note*/) { return std::type_identity<Type>{}; }
};

// The compiler keeps the first result, so each place that asks passes its own `Occasion`.
template <class Note, class Occasion>
inline constexpr bool has_note = requires(Occasion*) { noted_type(Note{}); };

}  // namespace casty::meta::detail
