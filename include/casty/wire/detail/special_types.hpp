/// @file
/// Selects the types for which an archive does more than call their serialization function.
///
/// Includes cereal.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <type_traits>
#include <vector>

#include <cereal/cereal.hpp>
#include <cereal/types/memory.hpp>

#include "casty/meta/type_list.hpp"
#include "casty/wire/bytes.hpp"
#include "casty/wire/detail/cereal_functions.hpp"
#include "casty/wire/detail/shapes.hpp"
#include "casty/wire/members.hpp"
#include "casty/wire/probing.hpp"
#include "casty/wire/schema.hpp"

namespace casty::wire {

// The types that count towards `nesting_max`. The wrapper types of cereal do not count.
template <class Type>
inline constexpr bool counts_as_struct = std::is_class_v<Type> && !detail::shaped<Type>;
template <class Value>
inline constexpr bool counts_as_struct<cereal::NameValuePair<Value>> = false;
template <class Size>
inline constexpr bool counts_as_struct<cereal::SizeTag<Size>> = false;
template <class Number>
inline constexpr bool counts_as_struct<cereal::BinaryData<Number>> = false;
template <class Key, class Value>
inline constexpr bool counts_as_struct<cereal::MapItem<Key, Value>> = false;
template <class Pointer>
inline constexpr bool counts_as_struct<cereal::memory_detail::PtrWrapper<Pointer>> = false;
template <class Part>
inline constexpr bool counts_as_struct<std::shared_ptr<Part>> = false;

namespace detail {

template <class Type, template <class...> class Template>
inline constexpr bool is_instance_of = false;
template <class... Arguments, template <class...> class Template>
inline constexpr bool is_instance_of<Template<Arguments...>, Template> = true;

// These declarations tie with the functions for `stored_as` in maker.hpp. So a call in this
// namespace is ambiguous, unless a third function is better than both.
namespace tied {

template <class Type>
  requires(std::is_class_v<Type>)
void save(output_archive& archive, const Type& value);
template <class Type>
  requires(std::is_class_v<Type>)
void load(input_archive& archive, Type& value);

template <class Type>
concept has_better_functions = requires(output_archive& to, input_archive& from, Type& value) {
  save(to, static_cast<const Type&>(value));
  load(from, value);
};

}  // namespace tied

// True if cereal's own rules select other functions than those for `stored_as`, without ambiguity.
template <class Type>
concept selects_other_functions =
    (cereal::traits::is_specialized<Type, output_archive>::value &&
     (tied::has_better_functions<Type> ||
      !cereal::traits::detail::is_specialized_non_member_load_save<Type, output_archive>::value)) ||
    (tied::has_better_functions<Type> && !has_other_writer<output_archive, Type>) ||
    (!has_free_save<output_archive, const Type> && !has_free_load<input_archive, Type> &&
     has_other_writer<output_archive, Type> && has_other_reader<input_archive, Type>);

// Release 0.5 has stored such a class with those other functions, but under the schema of its
// stored form. The schema cannot tell both formats apart, so the program must request the change.
// Needs `casty/wire/maker.hpp`.
template <class Type>
concept ignores_stored_as = converted<Type> && std::is_class_v<Type> && !requires {
  requires stored_as<Type>::replaces_functions;
} && selects_other_functions<Type>;

// A class or union whose bytes are determined by functions that casty cannot inspect.
template <class Type>
concept opaque_class = (counts_as_struct<Type> || std::is_union_v<Type>) && !derived_layout<Type>;

// False if no part of `Type` is an `opaque_class`, so that no part defers data or has a virtual
// base class. The search ends after some levels, because a type may contain itself.
template <class Type, unsigned Levels = 5>
inline constexpr bool has_opaque_part = true;
template <class Type, unsigned Levels = 5>
concept may_be_tracked =
    !std::is_scalar_v<Type> && !is_address<Type> && has_opaque_part<std::remove_cv_t<Type>, Levels>;

template <class Parts, unsigned Levels>
inline constexpr bool has_tracked_part = true;
template <class... Parts, unsigned Levels>
  requires(Levels > 0)
inline constexpr bool has_tracked_part<meta::type_list<Parts...>, Levels> =
    (may_be_tracked<Parts, Levels - 1> || ...);

template <derived_layout Type, unsigned Levels>
inline constexpr bool has_opaque_part<Type, Levels> = has_tracked_part<members<Type>, Levels>;
template <shaped Type, unsigned Levels>
  requires(!converted<Type>)
inline constexpr bool has_opaque_part<Type, Levels> =
    has_tracked_part<typename shape<Type>::parts, Levels>;
template <converted Type, unsigned Levels>
  requires(!ignores_stored_as<Type>)
inline constexpr bool has_opaque_part<Type, Levels> =
    has_tracked_part<meta::type_list<stored_form<Type>>, Levels>;

// cereal would copy the memory of these containers, and so bypass the `stored_as` of the elements.
template <class Type>
inline constexpr bool has_converted_numbers = false;
template <converted Number, class Allocator>
inline constexpr bool has_converted_numbers<std::vector<Number, Allocator>> =
    std::is_arithmetic_v<Number>;
template <converted Number, std::size_t Extent>
inline constexpr bool has_converted_numbers<std::array<Number, Extent>> =
    std::is_arithmetic_v<Number>;
template <class Part, std::size_t Extent>
  requires std::is_arithmetic_v<std::remove_all_extents_t<Part>>
inline constexpr bool has_converted_numbers<Part[Extent]> =
    converted<std::remove_all_extents_t<Part>>;

template <class Type>
concept owning_pointer =
    is_instance_of<Type, std::unique_ptr> || is_instance_of<Type, std::shared_ptr>;

template <class Parts>
inline constexpr bool all_have_default = false;
template <class... Parts>
inline constexpr bool all_have_default<meta::type_list<Parts...>> =
    (std::is_default_constructible_v<Parts> && ...);

// A container whose elements are first read, and then moved into it.
template <class Type>
concept moves_tracked_parts =
    shaped<Type> && !std::is_array_v<Type> && may_be_tracked<Type> && !owning_pointer<Type> &&
    shape<Type>::keyword != "tuple" &&
    (requires { typename Type::key_type; } || !all_have_default<typename shape<Type>::parts>);

// `long double`, `wchar_t` or `__int128`. Without GNU extensions, the last is in no category.
template <class Type>
concept unportable_number =
    !portable_number<Type> &&
    (std::is_arithmetic_v<Type> || !(std::is_class_v<Type> || std::is_union_v<Type> ||
                                     std::is_scalar_v<Type> || std::is_array_v<Type>));

template <class Type>
concept special_type = !portable_number<Type> && !derived_layout<Type> &&
                       (converted<Type> || opaque_class<Type> || owning_pointer<Type> ||
                        moves_tracked_parts<Type> || is_instance_of<Type, cereal::MapItem> ||
                        has_converted_numbers<Type> || unportable_number<Type>);

// Writes or reads a `special_type`: see special_values.hpp.
template <class Archive, class Value>
void process_special(Archive& archive, Value& value);

}  // namespace detail

}  // namespace casty::wire
