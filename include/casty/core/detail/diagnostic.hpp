/// @file
/// The common parts of casty's compile errors.
///
/// A diagnostic is a class template over the offending types, with one `static_assert` that always
/// fails. Compilers print its text together with the template's arguments.
#pragma once

namespace casty::detail {

// The condition of the `static_assert`. clang prints it on the line of the error, and g++ below.
template <class... Problems>
inline constexpr bool is_free_of = false;

struct diagnostic {
  // Calling this function instantiates the derived class, which gives the error.
  [[noreturn]] static void see();
};

}  // namespace casty::detail
