/// @file
/// Tells the types that casty has proven to survive a round trip from those where it can only
/// guess.
///
/// Proven types are numbers, enums, standard containers whose comparators and hashers have no
/// state, and aggregates, all with proven parts; a `casty::stored_as` of those; and classes with
/// their own functions for cereal. The compiler refuses to serialize a guess.
///
/// `is_lossless = true` in the `casty::schema` of a struct declares that nothing is lost in it or
/// in its fields. The struct then counts as proven.
///
/// Includes cereal.
#pragma once

#include <string_view>
#include <type_traits>

#include "casty/wire/detail/inherited_functions.hpp"
#include "casty/wire/detail/unlisted_fields.hpp"
#include "casty/wire/diagnostics.hpp"
#include "casty/wire/maker.hpp"
#include "casty/wire/serializable.hpp"

namespace casty::wire {

namespace detail {

template <class Container>
concept has_comparator_state =
    !std::is_empty_v<typename Container::key_compare> ||
    !std::is_empty_v<typename Container::hasher> || !std::is_empty_v<typename Container::key_equal>;
template <class Container>
concept loses_comparator = has_comparator_state<Container> && !declares_a_function<Container>;

// `BOOST_HANA_DEFINE_STRUCT` declares a nested class, which a derived class inherits.
template <class Struct>
concept inherits_its_adaptation =
    std::is_base_of_v<typename Struct::hana_accessors_impl, boost::hana::accessors_impl<Struct>> &&
    meta::detail::pretty<typename Struct::hana_accessors_impl>().substr(
        0, meta::detail::pretty<typename Struct::hana_accessors_impl>().rfind("::")) !=
        meta::detail::pretty<Struct>() &&
    !only_renames_its_base<Struct>;

template <class Struct>
concept has_unadapted_field = adapted_for_hana<Struct> && detail::has_unlisted_field<Struct>();
template <class Struct>
concept has_ambiguous_name =
    adapted_for_hana<Struct> && detail::has_unusable_name<Struct>(adapted_positions<Struct>{});

template <class Type, class Owner, unsigned Position, class... Above>
consteval auto guess_in();

// The messages of a ref, and a reply, are checked where they are sent.
template <class Type>
concept needs_no_check = is_plain<Type> || is_address<Type>;

// Checks the parts of one field if `Step` is 0, and consecutive fields if it is 1.
template <class Owner, unsigned Position, unsigned Step, class... Above>
consteval no_flaw guess_among(meta::type_list<> /*none*/) {
  return {};
}
template <class Owner, unsigned Position, unsigned Step, class... Above, class First, class... Rest>
consteval auto guess_among(meta::type_list<First, Rest...> /*all*/) {
  if constexpr ((needs_no_check<First> && ... && needs_no_check<Rest>)) {
    return no_flaw{};
  } else if constexpr (constexpr auto found =
                           detail::guess_in<std::remove_cv_t<First>, Owner, Position, Above...>();
                       !std::is_same_v<decltype(found), const no_flaw>) {
    return found;
  } else {
    return detail::guess_among<Owner, Position + Step, Step, Above...>(meta::type_list<Rest...>{});
  }
}

template <class Struct, class Owner, unsigned Position, class... Above>
consteval auto guess_in_struct() {
  if constexpr (inherits_its_adaptation<Struct>) {
    return found_flaw<only_the_base_is_serialized, Owner, Position, Struct>{};
  } else if constexpr (has_ambiguous_name<Struct>) {
    return found_flaw<adapted_name_is_ambiguous, Owner, Position, Struct>{};
  } else if constexpr (has_unadapted_field<Struct>) {
    return found_flaw<field_is_not_adapted, Owner, Position, Struct>{};
  } else {
    return detail::guess_among<Struct, 1, 1, Above..., Struct>(members<Struct>{});
  }
}

template <class Type, class Owner, unsigned Position, class... Above>
consteval auto guess_in() {
  // NOLINTNEXTLINE(bugprone-branch-clone): the conditions in between are not instantiated then
  if constexpr (needs_no_check<Type> || is_among<Type, Above...> || marked_lossless<Type>) {
    return no_flaw{};
  } else if constexpr (converted<Type> && !ignores_stored_as<Type>) {
    return detail::guess_in<stored_form<Type>, Owner, Position, Above...>();
  } else if constexpr (derived_layout<Type>) {
    return detail::guess_in_struct<Type, Owner, Position, Above...>();
  } else if constexpr (loses_comparator<Type>) {
    return found_flaw<comparator_is_not_serialized, Owner, Position, Type>{};
  } else if constexpr (shaped<Type>) {
    return detail::guess_among<Owner, Position, 0, Above...>(typename shape<Type>::parts{});
  } else if constexpr (is_written_as_its_base<Type>) {
    return detail::guess_in<noted_base<Type>, Owner, Position, Above..., Type>();
  } else if constexpr (inherits_its_functions<Type>) {
    return found_flaw<only_the_base_is_serialized, Owner, Position, Type>{};
  } else {
    return no_flaw{};
  }
}

template <class Type>
using guess = decltype(detail::guess_in<Type, Type, 0>());

// For a type that can be serialized or sent.
template <class Type>
concept is_guessed = !std::is_same_v<guess<Type>, no_flaw>;

// The diagnostic of such a type.
template <is_guessed Type>
using guess_error = decltype(detail::explain(guess<Type>{}));

// The same as text. Empty for a proven type.
template <class Type>
inline constexpr std::string_view guess_text = {};
template <is_guessed Type>
inline constexpr std::string_view guess_text<Type> = meta::type_name<guess_error<Type>>;

}  // namespace detail

/// A type that can be stored, and of which casty has proven that no data is lost. Only such a state
/// gets default snapshots.
template <class Type>
concept proven = detail::storable<Type> && !detail::is_guessed<Type>;

}  // namespace casty::wire
