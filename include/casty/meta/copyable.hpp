/// @file
/// Detects types that declare a copy constructor which does not compile.
///
/// `std::is_copy_constructible` is true for `std::vector<std::unique_ptr<int>>`, and for each
/// struct that contains one.
#pragma once

#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/meta/call_probe.hpp"
#include "casty/meta/type_list.hpp"
#include "casty/meta/type_name.hpp"

namespace casty::meta {

namespace detail {

// `Outer` are the types that contain `Type`. They end the recursion for a type like a tree.
template <class Type, class... Outer>
consteval bool can_copy();

template <class Type, class... Outer>
struct copy_check : std::bool_constant<detail::can_copy<std::remove_cv_t<Type>, Outer...>()> {};

// The containers of these libraries copy their elements. Others, such as a user's, may clone or
// share them. Names are compared so that this header need not include the libraries.
constexpr bool copies_its_parts(std::string_view name) noexcept {
  return name.starts_with("std::") || name.starts_with("absl::") ||
         name.starts_with("boost::container::") || name.starts_with("boost::unordered::") ||
         name.starts_with("boost::circular_buffer<") || name.starts_with("boost::optional<") ||
         name.starts_with("boost::variant<") || name.starts_with("boost::variant2::");
}

template <class Type>
inline constexpr bool is_library_type = detail::copies_its_parts(detail::pretty<Type>());

template <class Type>
concept has_allocator = requires { typename Type::allocator_type; };
template <class Type>
concept adapts_container = requires { typename Type::container_type; };
template <class Type>
concept holds_elements = requires {
  typename Type::value_type;
} && (has_allocator<Type> || adapts_container<Type> || std::is_aggregate_v<Type>);

template <class Type>
concept is_tuple_like = requires { std::tuple_size<Type>::value; };
template <class Type>
concept is_optional_like = requires(const Type& value) { value.has_value(); } ||
                           requires(const Type& value) { value.status().ok(); };
template <class Type>
concept is_variant_like = requires(const Type& value) { value.valueless_by_exception(); } ||
                          requires(const Type& value) { value.which(); };
template <class Type>
concept holds_arguments = is_tuple_like<Type> || is_optional_like<Type> || is_variant_like<Type>;

template <class Type, class... Outer>
inline constexpr bool can_copy_arguments = true;
template <template <class...> class Template, class... Parts, class... Outer>
inline constexpr bool can_copy_arguments<Template<Parts...>, Outer...> =
    all_of<copy_check<Parts, Outer...>::value...>;

// A constructor that takes all types would be ambiguous with the conversion of a probe.
template <class Field, class Aggregate>
concept needs_conversion = !__is_same(const Field, const Aggregate) &&
                           !requires(void (*take)(Field)) { take(unknown_argument{}); };

// The aggregate's own declaration covers all other fields. Some of those can be copied only as its
// parts: an anonymous union, or a base with a protected constructor.
template <class Field, class... Outer>
concept only_seems_copyable =
    !copy_check<Field, Outer...>::value && __is_constructible(Field, const Field&);

// Initializes any field of `Aggregate` in parentheses; with `IsStrict`, only a reference or a
// copyable field. The deleted conversion is not const, so no constructor template is preferred.
template <bool IsStrict, class Aggregate, class... Outer>
struct field_probe {
  template <needs_conversion<Aggregate> Field>
  operator Field&() const& {
    __builtin_unreachable();
  }
  template <needs_conversion<Aggregate> Field>
  operator Field() const&& {
    __builtin_unreachable();
  }
  template <class Field>
    requires IsStrict && (!__is_same(const Field, const field_probe)) &&
                 only_seems_copyable<Field, Aggregate, Outer...>
  operator Field() && = delete;
};

// The same in braces. There, compilers instantiate a selected constexpr constructor, whose body may
// not compile for a probe. So this probe is ambiguous for a field with a constructor template.
template <bool IsStrict, class Aggregate, class... Outer>
struct braced_probe {
  template <class Field>
  operator Field&() const& {
    __builtin_unreachable();
  }
  template <class Field>
  operator Field() && {
    __builtin_unreachable();
  }
  template <class Field>
    requires IsStrict && (!__is_same(const Field, const braced_probe)) &&
                 only_seems_copyable<Field, Aggregate, Outer...>
  operator Field() && = delete;
};

inline constexpr unsigned probes_max = 128;

template <unsigned... Positions>
using probe_run = std::integer_sequence<unsigned, Positions...>;
template <unsigned Count>
using run_of = std::make_integer_sequence<unsigned, Count>;
template <unsigned, class Probe>
using probe_at = Probe;
struct in_braces;

// True if runs of probes initialize the aggregate. In parentheses, each field and base takes one
// value, and the `{}` between two runs skips a built-in array of any size. In braces, each element
// of an array takes one value.
template <class Aggregate, class Probe, class... Runs>
inline constexpr bool takes_probes = false;
template <class Aggregate, class Probe, unsigned... A>
inline constexpr bool takes_probes<Aggregate, Probe, probe_run<A...>> =
    __is_constructible(Aggregate, probe_at<A, Probe>...);
template <class Aggregate, class Probe, unsigned... A, unsigned... B>
inline constexpr bool takes_probes<Aggregate, Probe, probe_run<A...>, probe_run<B...>> = requires {
  Aggregate(std::declval<probe_at<A, Probe>>()..., {}, std::declval<probe_at<B, Probe>>()...);
};
template <class Aggregate, class Probe, unsigned... A, unsigned... B, unsigned... C>
inline constexpr bool
    takes_probes<Aggregate, Probe, probe_run<A...>, probe_run<B...>, probe_run<C...>> = requires {
      Aggregate(std::declval<probe_at<A, Probe>>()..., {}, std::declval<probe_at<B, Probe>>()...,
                {}, std::declval<probe_at<C, Probe>>()...);
    };
template <class Aggregate, class Probe, unsigned... A, unsigned... B, unsigned... C, unsigned... D>
inline constexpr bool takes_probes<Aggregate, Probe, probe_run<A...>, probe_run<B...>,
                                   probe_run<C...>, probe_run<D...>> = requires {
  Aggregate(std::declval<probe_at<A, Probe>>()..., {}, std::declval<probe_at<B, Probe>>()..., {},
            std::declval<probe_at<C, Probe>>()..., {}, std::declval<probe_at<D, Probe>>()...);
};
template <class Aggregate, class Probe, unsigned... A>
inline constexpr bool takes_probes<Aggregate, Probe, in_braces, probe_run<A...>> =
    requires { Aggregate{std::declval<probe_at<A, Probe>>()...}; };

// The length of the longest run after `Runs`, or 0. A short run fails if a later field has no
// default.
template <class Aggregate, class Probe, unsigned Count, bool FewerWork, class... Runs>
consteval unsigned longest_run() {
  constexpr bool works = takes_probes<Aggregate, Probe, Runs..., run_of<Count>>;
  if constexpr (Count > probes_max || (FewerWork && !works)) {
    return FewerWork ? Count - 1 : 0;
  } else {
    return detail::longest_run<Aggregate, Probe, Count + 1, works, Runs...>();
  }
}

// A field cannot be copied if the strict probe fails where the lenient one works.
template <class Aggregate, class Strict, class Lenient, class... Runs>
concept refuses_strict =
    takes_probes<Aggregate, Lenient, Runs...> && !takes_probes<Aggregate, Strict, Runs...>;

template <class Aggregate, class... Outer>
consteval bool can_copy_array_elements() {
  using lenient = braced_probe<false, Aggregate>;
  using all = run_of<detail::longest_run<Aggregate, lenient, 0, false, in_braces>()>;
  return !refuses_strict<Aggregate, braced_probe<true, Aggregate, Outer...>, lenient, in_braces,
                         all>;
}

template <class Aggregate, class... Outer, class... Runs>
consteval bool can_copy_fields(type_list<Runs...> /*checked*/) {
  using lenient = field_probe<false, Aggregate>;
  using next = run_of<detail::longest_run<Aggregate, lenient, 0, false, Runs...>()>;
  if constexpr (refuses_strict<Aggregate, field_probe<true, Aggregate, Outer...>, lenient, Runs...,
                               next>) {
    return false;
  } else if constexpr (takes_probes<Aggregate, lenient, Runs..., next, probe_run<>> ||
                       takes_probes<Aggregate, lenient, Runs..., next, probe_run<0>>) {
    return detail::can_copy_fields<Aggregate, Outer...>(type_list<Runs..., next>{});
  } else if constexpr (sizeof...(Runs) > 0 || next::size() == 0) {
    return detail::can_copy_array_elements<Aggregate, Outer...>();
  } else {
    return true;
  }
}

template <class Type, class... Outer>
consteval bool can_copy() {
  if constexpr (!requires {
                  requires __is_class(Type) || __is_union(Type);
                  requires !(__is_same(Type, Outer) || ...);
                  sizeof(Type);
                  requires !__is_trivially_constructible(Type, const Type&);
                }) {
    return true;
  } else if constexpr (!__is_constructible(Type, const Type&)) {
    return false;
  } else if constexpr (requires { requires is_library_type<Type> && holds_elements<Type>; }) {
    return copy_check<typename Type::value_type, Type, Outer...>::value;
  } else if constexpr (requires { requires is_library_type<Type> && holds_arguments<Type>; }) {
    return can_copy_arguments<Type, Type, Outer...>;
  } else if constexpr (std::is_aggregate_v<Type>) {
    return detail::can_copy_fields<Type, Outer...>(type_list<>{});
  } else {
    return std::is_copy_constructible_v<Type>;
  }
}

}  // namespace detail

/// Like `std::is_copy_constructible_v`, but also false if an element of a standard container, a
/// part of a tuple, optional or variant, or a field or base of an aggregate cannot be copied.
///
/// Other classes and the captures of lambdas cannot be inspected, so their declarations count.
template <class Type>
inline constexpr bool is_copyable = std::is_copy_constructible_v<Type>;
template <class Type>
  requires(__is_class(Type) && !__is_trivially_constructible(Type, const Type&))
inline constexpr bool is_copyable<Type> = detail::copy_check<Type>::value;

}  // namespace casty::meta
