/// @file
/// Lists the direct base classes of an aggregate.
#pragma once

#include <type_traits>

#include "casty/meta/initializers.hpp"
#include "casty/meta/type_list.hpp"

namespace casty::meta {

namespace detail {

// Initializes the base class of `Derived` that follows the `Known` ones, and notes its type. The
// note is written even if the initialization fails at a later field.
template <class Derived, class... Known>
struct next_base {
  using note = type_note<next_base, 0>;

  template <class Base>
  static consteval auto note_base() {
    if constexpr (!has_note<note, Base>) {
      (void)write_type_note<note, std::remove_cv_t<Base>>{};
    }
  }
  template <class Base>
    requires(__is_base_of(Base, Derived) && !__is_same(const Base, const Derived) &&
             !(__is_base_of(Base, Known) || ...) && requires { note_base<Base>(); })
  operator Base() const&& noexcept {
    __builtin_unreachable();
  }
};

template <class Aggregate, class... Known>
consteval auto list_bases() {
  using finder = next_base<Aggregate, Known...>;
  using tried = std::bool_constant<fits_into<Aggregate, Known..., finder>>;
  if constexpr (has_note<typename finder::note, tried>) {
    using base = typename decltype(noted_type(typename finder::note{}))::type;
    return detail::list_bases<Aggregate, Known..., base>();
  } else {
    return type_list<Known...>{};
  }
}

}  // namespace detail

/// The direct base classes of `Aggregate`, in order.
template <class Aggregate>
using bases = decltype(detail::list_bases<Aggregate>());

}  // namespace casty::meta
