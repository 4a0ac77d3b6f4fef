/// @file
/// Reads values without a default constructor: classes with a `casty::stored_as`, and aggregates
/// and containers that have such parts.
///
/// Includes cereal.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/wire/archive.hpp"
#include "casty/wire/serializable.hpp"

namespace casty::wire {

namespace detail {

template <class... Parts>
concept lack_default = !(read_in_place<Parts> && ...);

// True if a field can be left out of the initializer of its struct, and be read afterwards.
template <class Field>
concept can_be_defaulted =
    !std::is_const_v<Field> && requires(void (*take)(Field)) { take({}); } && read_in_place<Field>;

// True if the fields at `Positions` suffice to initialize `Struct`. The values have the exact types
// of the fields, so no constructor template competes with a conversion.
template <class Struct, class Positions>
inline constexpr bool is_made_from = false;
template <class Struct, std::size_t... Positions>
inline constexpr bool is_made_from<Struct, std::index_sequence<Positions...>> =
    requires { Struct{std::declval<meta::at<members<Struct>, Positions> (&)()>()()...}; };

template <class Struct, std::size_t Position>
consteval bool has_default() {
  using field =
      std::remove_reference_t<decltype(detail::member<Position>(std::declval<Struct&>()))>;
  if constexpr (can_be_defaulted<field> || std::is_const_v<field> || has_const_field<field> ||
                !serializable<field>) {
    return can_be_defaulted<field>;
  } else {  // a stored class may have a default member initializer
    return is_made_from<Struct, std::make_index_sequence<Position>>;
  }
}

// The number of fields up to the last one without a default.
template <class Struct, std::size_t... Positions>
consteval std::size_t count_required(std::index_sequence<Positions...> /*all*/) {
  std::size_t count = 0;
  ((count = detail::has_default<Struct, Positions>() ? count : Positions + 1), ...);
  return count;
}

[[noreturn]] void throw_without_default(std::string_view type, std::uint64_t stored);

template <class Tuple, class... Parts>
[[nodiscard]] Tuple make_tuple(input_archive& from, meta::type_list<Parts...> /*parts*/) {
  return Tuple{maker<std::remove_cv_t<Parts>>::make(from)...};
}

template <class Variant, std::size_t... Positions>
[[nodiscard]] Variant make_variant(input_archive& from, std::index_sequence<Positions...> /*all*/) {
  using reader = Variant (*)(input_archive&);
  static constexpr std::array<reader, sizeof...(Positions)> readers{[](input_archive& rest) {
    return Variant(std::in_place_index<Positions>,
                   maker<std::variant_alternative_t<Positions, Variant>>::make(rest));
  }...};
  if (from.value().plan != nullptr) {
    detail::check_alternative(*from.value().plan, from.bytes(), readers.size());
  }
  const auto chosen = from.bytes().read_number<std::uint32_t>();
  if (chosen >= readers.size()) {
    from.bytes().throw_bad("an unknown alternative of a variant");
  }
  return readers[chosen](from);
}

template <class Type>
struct maker {
  static Type make(input_archive& from) {
    if constexpr (converted<Type> && (std::is_class_v<Type> || !read_in_place<Type>)) {
      if constexpr (may_be_tracked<stored_form<Type>>) {
        const auto start = from.tracker().now();
        auto stored = maker<stored_form<Type>>::make(from);
        from.tracker().expire(start, held_by::shared_pointer);
        return stored_as<Type>::from_stored(std::move(stored));
      } else {
        return stored_as<Type>::from_stored(maker<stored_form<Type>>::make(from));
      }
    } else if constexpr (read_in_place<Type> && !may_be_tracked<Type> && requires { Type{}; }) {
      Type value{};
      from(value);
      return value;
    } else if constexpr (read_in_place<Type>) {
      const auto start = from.tracker().now();
      auto value = Type();  // braces do not call the explicit default constructor of a field
      from(value);
      from.tracker().expire(start, lost_by_move<Type>);
      return value;
    } else if constexpr (shape<Type>::keyword == "tuple") {
      return detail::make_tuple<Type>(from, typename shape<Type>::parts{});
    } else {
      constexpr std::size_t required =
          detail::count_required<Type>(std::make_index_sequence<member_count<Type>>{});
      return make_fields(from, std::make_index_sequence<required>{},
                         std::make_index_sequence<member_count<Type> - required>{});
    }
  }
  // Braces guarantee that the fields are read in order. The further fields get their default member
  // initializers.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
  template <std::size_t... Positions, std::size_t... Further>
  static Type make_fields(input_archive& from, std::index_sequence<Positions...>,
                          std::index_sequence<Further...>) {
    constexpr std::size_t required = sizeof...(Positions);
    from.enter();
    const std::uint64_t stored = from.read_fields(member_count<Type>);
    if (stored < required) [[unlikely]] {
      detail::throw_without_default(name_of<Type>, stored);
    }
    // NOLINTNEXTLINE(misc-const-correctness): only some instantiations assign it
    [[maybe_unused]] object_tracker::position start;
    if constexpr (may_be_tracked<Type>) {
      start = from.tracker().now();
    }
    Type made{maker<meta::at<members<Type>, Positions>>::make(from)...};
    ((required + Further < stored ? (void)from(detail::member<required + Further>(made)) : void()),
     ...);
    if (stored > member_count<Type>) [[unlikely]] {
      from.skip_fields(struct_key_of<Type>, member_count<Type>, stored);
    }
    if constexpr (may_be_tracked<Type>) {
      from.tracker().expire(start, lost_by_move<Type>);
    }
    from.leave();
    return made;
  }
#pragma GCC diagnostic pop
};
template <class... Parts>
  requires(lack_default<Parts...> && !converted<std::variant<Parts...>>)
struct maker<std::variant<Parts...>> {
  static std::variant<Parts...> make(input_archive& from) {
    return detail::make_variant<std::variant<Parts...>>(from, std::index_sequence_for<Parts...>{});
  }
};

}  // namespace detail

// Functions that cereal finds by argument-dependent lookup.

// The archives convert a value without these two functions. They serve the traits of cereal.
template <converted Type>
  requires std::is_class_v<Type>
void save(output_archive& archive, const Type& value) {
  detail::convert_value(archive, value);
}
template <converted Type>
  requires std::is_class_v<Type>
void load(input_archive& archive, Type& value) {
  detail::convert_value(archive, value);
}
template <detail::lack_default Part>
void load(input_archive& archive, std::optional<Part>& value) {
  value.reset();
  if (const bool is_empty = archive.bytes().template read_number<bool>(); !is_empty) {
    value.emplace(detail::maker<Part>::make(archive));
  }
}
template <class... Parts>
  requires detail::lack_default<Parts...>
void load(input_archive& archive, std::variant<Parts...>& value) {
  value = detail::maker<std::variant<Parts...>>::make(archive);
}
template <detail::lack_default Key, class Less, class Allocator>
void load(input_archive& archive, std::set<Key, Less, Allocator>& elements) {
  wire::load_sorted<Key>(archive, elements);
}
// cereal's functions for sets and maps do not initialize the fields that older bytes lack.
template <class Key, class Less, class Allocator>
  requires(detail::read_in_place<Key> && !converted<Key> &&
           !converted<std::set<Key, Less, Allocator>>)
void load(input_archive& archive, std::set<Key, Less, Allocator>& elements) {
  wire::load_sorted<Key>(archive, elements);
}
template <class Key, class Value, class Less, class Allocator>
  requires(detail::lack_default<Key, Value> || !converted<std::map<Key, Value, Less, Allocator>>)
void load(input_archive& archive, std::map<Key, Value, Less, Allocator>& elements) {
  wire::load_sorted<std::pair<Key, Value>>(archive, elements);
}
template <class... Parts>
  requires(!converted<std::variant<Parts...>>)
void prologue(input_archive& archive, const std::variant<Parts...>& /*value*/) {
  if (archive.value().plan != nullptr) [[unlikely]] {
    detail::check_alternative(*archive.value().plan, archive.bytes(), sizeof...(Parts));
  }
}

}  // namespace casty::wire
