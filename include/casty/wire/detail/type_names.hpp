/// @file
/// The names of fields and enumerators, which the compiler spells in `__PRETTY_FUNCTION__`.
///
/// They are constant data, in a tree like that of the description. Compiled code parses them.
///
/// Includes cereal.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "casty/wire/detail/enum_codec.hpp"
#include "casty/wire/detail/lost_fields.hpp"
#include "casty/wire/detail/overlay.hpp"
#include "casty/wire/maker.hpp"

namespace casty::wire::detail {

inline constexpr int named_values = 128;  // of an enum, from 0

/// Properties that JSON needs, and that the description of a type does not show.
enum class type_trait : std::uint8_t {
  none,
  vector,
  deque,
  c_string,    // a built-in array of `char`
  flags,       // an enum with its own `operator|`
  names_only,  // an enum with that option in its `casty::schema`
};

struct type_names {
  std::string_view label;                    // as an alternative of a variant
  std::span<const type_names* const> parts;  // as in the description, unless it has a `check`
  std::span<const char* const> spellings;    // the name of each field, or all enumerators in one
  /// Of a class with a `stored_as`, whose only part is the stored type. Throws for a refused value.
  void (*check)(byte_view bytes);
  bool repeats_keys;
  std::size_t required_fields;  // bytes with fewer ones cannot be read
  const enum_codec* functions;  // of an enum that has its own
  /// Of a class with functions for cereal: true for its name, and for its former names.
  bool (*is_called)(std::string_view name);
  bool was_stored_empty;
  type_trait trait;
  bool wants_numbers;  // an enum whose `casty::schema` sets `names_only` to false
  std::size_t object_bytes;
  std::uint32_t revision;  // see `casty::schema`
  bool is_own;             // a type of casty, whose names may change in each release
  std::uint64_t enum_key;  // see `enum_key_of`
};

// Unlike an `extern` variable, it may have a type of an unnamed namespace.
template <class Struct>
inline overlay<Struct> specimen;  // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

// clang takes the address of a field as a template argument only within a struct.
template <class Field>
struct field_address {
  Field* field;
};

// `Owner` keeps g++ from reusing the instance of another struct.
template <class Owner, auto... Values>
constexpr const char* spelled() noexcept {
  return __PRETTY_FUNCTION__;
}

template <class Struct, std::size_t Position>
constexpr auto address_of_field() noexcept {
  auto& field = meta::field_at<Position>(specimen<Struct>.value);
  return field_address<std::remove_reference_t<decltype(field)>>{__builtin_addressof(field)};
}

/// The name at the end of a spelling.
constexpr std::string_view last_word(std::string_view text) noexcept {
  text = text.substr(0, text.find_last_not_of("])}>") + 1);
  return text.substr(text.find_last_of(":.) ") + 1);
}

// A copy of the name keeps the whole spelling, which has hundreds of bytes, out of the program.
template <class Struct, std::size_t Position>
inline constexpr auto field_name = [] {
  constexpr std::string_view name =
      detail::last_word(detail::spelled<Struct, address_of_field<Struct, Position>()>());
  std::array<char, name.size() + 1> copy = {};
  name.copy(copy.data(), name.size());
  return copy;
}();

template <class Struct, std::size_t... Positions>
constexpr auto spell_fields(std::index_sequence<Positions...> /*all*/) noexcept {
  if constexpr (requires {
                  (detail::spelled<Struct, address_of_field<Struct, Positions>()>(), ...);
                }) {
    return std::array<const char*, sizeof...(Positions)>{field_name<Struct, Positions>.data()...};
  } else {
    return std::array<const char*, 0>{};
  }
}

template <class Enum, int... Numbers>
constexpr std::array<const char*, 1> spell_values(
    std::integer_sequence<int, Numbers...> /*all*/) noexcept {
  // clang instantiates the enumerators of an enum in a class template only for a name lookup.
  (void) requires { Enum::casty_any_name; };
  return {detail::spelled<void, static_cast<Enum>(Numbers)...>()};
}

template <class Type>
inline constexpr std::array<const char*, 0> spellings_of = {};
template <derived_layout Struct>
  requires(!adapted_for_hana<Struct>)
inline constexpr auto spellings_of<Struct> =
    detail::spell_fields<Struct>(std::make_index_sequence<member_count<Struct>>{});
template <fixed_enum Enum>
inline constexpr auto spellings_of<Enum> = detail::spell_values<Enum>(
    std::make_integer_sequence<
        int, std::is_same_v<std::underlying_type_t<Enum>, bool> ? 2 : named_values>{});

struct spelling_probe {
  int first;
  int probed;
};
static_assert(last_word(spelled<spelling_probe, address_of_field<spelling_probe, 1>()>()) ==
                  "probed",
              "casty: this compiler spells the names of fields in an unknown way");

/// A name without its namespaces, also without those that are written with dots.
constexpr std::string_view short_name(std::string_view name) noexcept {
  const char* const text = name.data();
  std::size_t first = 0;
  for (std::size_t at = 0, size = name.size(); at < size && text[at] != '<'; ++at) {
    first = text[at] == ':' || text[at] == '.' ? at + 1 : first;
  }
  return {text + first, name.size() - first};
}

template <class Type>
constexpr std::string_view label_in_variant() noexcept {
  constexpr std::string_view keyword = shape<Type>::keyword;
  if constexpr (portable_number<Type>) {
    return detail::number_name<Type>();
  } else if constexpr (!keyword.empty() && !keyword.starts_with("chrono")) {
    return keyword == "enum" ? "time" : keyword;
  } else if constexpr (has_a_name<Type>) {
    return detail::short_name(name_of<Type>);
  } else {
    return meta::type_name<Type>;
  }
}

template <class Type>
constexpr auto named_parts() noexcept {
  if constexpr (converted<Type>) {
    return meta::type_list<stored_form<Type>>{};
  } else if constexpr (derived_layout<Type>) {
    return members<Type>{};
  } else {
    return typename shape<Type>::parts{};
  }
}

template <class Type>
inline constexpr void (*check_of)(byte_view) = nullptr;
template <converted Type>
  requires serializable<Type>
inline constexpr void (*check_of<Type>)(byte_view) = [](byte_view bytes) {
  input_archive from;
  from.begin(bytes, missing_fields::marked);
  (void)maker<Type>::make(from);
};

// Only the containers with unique keys tell whether an insertion has happened.
template <class Type>
concept repeats_keys =
    requires { typename Type::key_type; } && !requires { typename Type::insert_return_type; };

template <class Type>
inline constexpr std::size_t required_fields_of = 0;
template <derived_layout Struct>
  requires(!read_in_place<Struct> && !adapted_for_hana<Struct>)
inline constexpr std::size_t required_fields_of<Struct> =
    detail::count_required<Struct>(std::make_index_sequence<member_count<Struct>>{});
template <derived_layout Struct>
  requires made_from_blank<Struct>
inline constexpr std::size_t required_fields_of<Struct> = required_in_blank<Struct>;

template <class Enum>
concept marked_names_only = requires { requires schema<Enum>::names_only; };
template <class Enum>
concept marked_with_numbers = requires { requires !schema<Enum>::names_only; };
template <class Enum>
concept has_bitwise_or =
    requires(Enum left, Enum right) { requires std::is_same_v<decltype(left | right), Enum>; };

template <class Type>
inline constexpr type_trait trait_of = type_trait::none;
template <class Part, class Allocator>
inline constexpr type_trait trait_of<std::vector<Part, Allocator>> = type_trait::vector;
template <class Part, class Allocator>
inline constexpr type_trait trait_of<std::deque<Part, Allocator>> = type_trait::deque;
template <std::size_t Extent>
inline constexpr type_trait trait_of<char[Extent]> = type_trait::c_string;
template <fixed_enum Enum>
inline constexpr type_trait trait_of<Enum> = marked_names_only<Enum> ? type_trait::names_only
                                             : has_bitwise_or<Enum>  ? type_trait::flags
                                                                     : type_trait::none;

template <class Type>
inline constexpr bool wants_numbers = false;
template <fixed_enum Enum>
inline constexpr bool wants_numbers<Enum> = marked_with_numbers<Enum>;

template <class Type>
inline constexpr bool (*name_test_of)(std::string_view) = nullptr;
template <class Type>
  requires(std::is_class_v<Type> && !shaped<Type> && !converted<Type> && !derived_layout<Type> &&
           has_a_name<Type>)
inline constexpr bool (*name_test_of<Type>)(std::string_view) = &wire::is_called<Type>;

template <class Type>
inline constexpr std::uint32_t names_revision_of = 0;
template <class Type>
  requires requires { schema<Type>::names_revision; }
inline constexpr std::uint32_t names_revision_of<Type> = schema<Type>::names_revision;

template <class Type>
inline constexpr bool is_own_type = meta::detail::pretty<Type>().starts_with("casty::");

// A static member can be named before its definition, which a recursive type needs.
template <class Type>
struct names_of {
  static const type_names value;
};
template <class Parts>
inline constexpr std::array<const type_names*, 0> names_of_parts = {};
template <class... Parts>
inline constexpr std::array<const type_names*, sizeof...(Parts)>
    names_of_parts<meta::type_list<Parts...>> = {&names_of<std::remove_cv_t<Parts>>::value...};

template <class Type>
constinit const type_names names_of<Type>::value = {
    detail::label_in_variant<Type>(),
    names_of_parts<decltype(detail::named_parts<Type>())>,
    spellings_of<Type>,
    check_of<Type>,
    repeats_keys<Type>,
    required_fields_of<Type>,
    enum_codec_of<Type>,
    name_test_of<Type>,
    was_stored_empty<Type>,
    trait_of<Type>,
    wants_numbers<Type>,
    sizeof(Type),
    names_revision_of<Type>,
    is_own_type<Type>,
    enum_key_of<Type>};

// Only the templates of casty can contain types of the program.
template <class Type>
concept may_have_foreign_names =
    !portable_number<Type> &&
    (!is_own_type<Type> || meta::detail::pretty<Type>().find('<') != std::string_view::npos);

/// The names that a reader compares with the writer's. Null if there are none.
template <class Type>
inline constexpr const type_names* compared_names_of = nullptr;
template <may_have_foreign_names Type>
  requires sendable<Type>
inline constexpr const type_names* compared_names_of<Type> = &names_of<Type>::value;

}  // namespace casty::wire::detail
