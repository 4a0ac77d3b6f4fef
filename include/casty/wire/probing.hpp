/// @file
/// Detects types with serialization functions for cereal.
///
/// Includes cereal.
#pragma once

#include <type_traits>

#include <cereal/cereal.hpp>
#if __has_include(<cereal/version.hpp>)
#include <cereal/version.hpp>
#endif
#if !defined(CEREAL_VERSION) || CEREAL_VERSION < 10302
#error "casty needs cereal 1.3.2 or later"
#endif

#include "casty/wire/bytes.hpp"
#include "casty/wire/detail/cereal_functions.hpp"

namespace casty::wire {

class input_archive;
class output_archive;

template <class Archive>
concept own_archive =
    std::is_same_v<Archive, output_archive> || std::is_same_v<Archive, input_archive>;

// An archive that is never written to. It only checks which functions exist.
namespace probing {

struct output : cereal::OutputArchive<output> {
  output();
};

template <portable_number Number>
void save(output&, const Number&);
template <class Value>
void save(output&, const cereal::NameValuePair<Value>&);
template <class Size>
void save(output&, const cereal::SizeTag<Size>&);
template <class Number>
void save(output&, const cereal::BinaryData<Number>&);

struct decoy {};

}  // namespace probing
}  // namespace casty::wire

// A class with a conversion operator template converts to `std::monostate`, whose function in
// cereal writes nothing. This declaration makes that call ambiguous, so it does not count.
namespace cereal {
template <class Archive>
  requires casty::wire::own_archive<Archive> ||
               std::is_same_v<Archive, casty::wire::probing::output>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive&, const casty::wire::probing::decoy&) = delete;
}  // namespace cereal

namespace casty::wire {

namespace detail {

// A template over one of casty's archives is a helper of a serialization function, such as cereal's
// wrapper for `load_and_construct`. It must not be probed: argument-dependent lookup would find
// casty's `save` for aggregates, whose constraint depends on the result of the probe.
template <class Type>
inline constexpr bool is_archive_helper = false;
template <template <class...> class Helper, own_archive Archive, class... Rest>
inline constexpr bool is_archive_helper<Helper<Archive, Rest...>> = true;
template <class Value>  // which may be such a helper
inline constexpr bool is_archive_helper<cereal::NameValuePair<Value>> = true;

// cereal has a `save` for each class template with a `mapped_type`. This one has the same
// parameters, so a call is ambiguous unless the type has a better function of its own.
namespace any_map {

template <class Archive, template <class...> class Map, class... Arguments,
          class = typename Map<Arguments...>::mapped_type>
void save(Archive& archive, const Map<Arguments...>& map);

template <class Type>
concept has_own_save =
    requires(probing::output& archive, const Type& value) { save(archive, value); };

}  // namespace any_map

/// A type like `QMap`, for which only cereal's function for maps exists, and would not compile.
template <class Type>
concept is_mistaken_for_map = requires {
  typename Type::mapped_type;
} && !requires(const Type& map) { (*map.begin()).second; } && !any_map::has_own_save<Type>;

}  // namespace detail

/// A type that cereal can write, through functions of the type or through those of cereal.
template <class Type>
concept known_to_cereal =
    detail::is_archive_helper<Type> ||
    // Not `has_free_save`: after a failed lookup, clang would also try the `save` of this
    // namespace, which depends on this concept. clang 22 caches the wrong result of that recursion.
    (((cereal::traits::has_non_member_save<Type, probing::output>::value &&
       !detail::is_mistaken_for_map<Type>) ||
      detail::has_other_writer<probing::output, Type> ||
      cereal::traits::is_specialized<Type, probing::output>::value) &&
     cereal::traits::is_output_serializable<Type, probing::output>::value);

namespace detail {

// This `save` is better than any overload that must convert the value, and worse than the others.
namespace fallback {

struct is_chosen {};
template <class Archive, class Type>
is_chosen save(Archive& archive, const Type& value);

template <class Type>
concept lacks_exact_save = requires(probing::output& archive, const Type& value) {
  requires std::is_same_v<decltype(save(archive, value)), is_chosen>;
};

}  // namespace fallback

// A user's `save` for `std::optional<Type>` also accepts a `Type`, which then counts as known to
// cereal. Such a type is read by the function for the optional.
template <class Type>
concept saved_by_conversion =
    !has_other_writer<probing::output, Type> && fallback::lacks_exact_save<Type>;

// True if a type that is `known_to_cereal` also has a function that reads it. `load_and_construct`
// counts, although it reads only an object behind a pointer. Needs `casty/wire/archive.hpp`.
template <class Type>
concept readable_by_cereal =
    has_other_reader<input_archive, Type> || has_free_load<input_archive, Type> ||
    cereal::traits::has_load_and_construct<Type, input_archive>::value || saved_by_conversion<Type>;

}  // namespace detail

}  // namespace casty::wire
