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

// A field that is read before its blank struct exists: see blank_struct.hpp.
template <std::size_t Position, class Field>
struct early_field {
  explicit early_field(input_archive& from)
    requires(!std::is_array_v<Field>)
      : value(maker<Field>::make(from)) {}
  explicit early_field(input_archive& from)
    requires std::is_array_v<Field>
      : value() {
    from(value);
  }

  Field value;
};

// Without a default constructor, only a move yields a second object of any type.
template <std::size_t Position, class Field>
[[nodiscard]] std::remove_all_extents_t<Field> placeholder_for(early_field<Position, Field>& read) {
  if constexpr (std::is_default_constructible_v<Field>) {
    return std::remove_all_extents_t<Field>();
  } else {
    Field placeholder(std::move(read.value));
    read.value = std::move(placeholder);
    return placeholder;  // NOLINT(bugprone-use-after-move): its value does not matter
  }
}

template <class Field>
void move_field(Field& from, Field& to) {
  if constexpr (std::is_array_v<Field>) {
    for (std::size_t at = 0; at < std::extent_v<Field>; ++at) {
      detail::move_field(from[at], to[at]);
    }
  } else {
    to = std::move(from);
  }
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
#pragma GCC diagnostic ignored "-Wmissing-braces"
template <class Struct, std::size_t... Positions>
class early_fields : early_field<Positions, adapted_type<Struct, Positions>>... {
 public:
  explicit early_fields([[maybe_unused]] input_archive& from)
      : early_field<Positions, adapted_type<Struct, Positions>>(from)... {}

  [[nodiscard]] Struct into_struct() {
    Struct made = blank<Struct>();
    (move_into<Positions>(made), ...);
    return made;
  }

 private:
  template <std::size_t Position>
  early_field<Position, adapted_type<Struct, Position>>& at() noexcept {
    return *this;
  }
  template <std::size_t Position>
  void move_into(Struct& made) {
    auto& value = at<Position>().value;
    detail::use_adapted<Position>(made, [&](auto& field) { detail::move_field(value, field); });
  }

  template <class Class>
  Class blank() {
    if constexpr (std::is_default_constructible_v<Class>) {
      return Class();
    } else {
      return blank<Class>(meta::bases<Class>{}, placeholder_positions<Struct, Class>{});
    }
  }
  template <class Class, class... Bases, std::size_t... Own>
  Class blank(meta::type_list<Bases...> /*bases*/, std::index_sequence<Own...> /*fields*/) {
    return Class{blank<Bases>()..., detail::placeholder_for(at<Own>())...};
  }
};
#pragma GCC diagnostic pop

template <class Struct, std::size_t... Positions, std::size_t... Further>
[[nodiscard]] Struct make_adapted(input_archive& from, std::index_sequence<Positions...> /*early*/,
                                  std::index_sequence<Further...> /*rest*/) {
  constexpr std::size_t required = sizeof...(Positions);
  from.enter();
  const std::uint64_t stored = from.read_fields(member_count<Struct>);
  if (stored < required) [[unlikely]] {
    detail::throw_without_default(name_of<Struct>, stored);
  }
  const auto start = from.tracker().now();
  Struct made = early_fields<Struct, Positions...>(from).into_struct();
  from.tracker().expire(start, lost_by_move<Struct>);
  std::uint64_t left = stored - required;
  (detail::use_adapted<required + Further>(made, field_reader{from, left}), ...);
  if (left != 0) [[unlikely]] {
    from.skip_fields(struct_key_of<Struct>, member_count<Struct>, stored);
  }
  from.tracker().expire(start, lost_by_move<Struct>);
  from.leave();
  return made;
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
    } else if constexpr (made_from_blank<Type>) {
      constexpr std::size_t required = required_in_blank<Type>;
      return detail::make_adapted<Type>(from, std::make_index_sequence<required>{},
                                        std::make_index_sequence<member_count<Type> - required>{});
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
    ((required + Further < stored || from.begin_uncounted_field()
          ? (void)from(detail::member<required + Further>(made))
          : void()),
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
// For a ref that a constructor or a default member initializer has set.
template <template <class> class Ref, class Target>
  requires(detail::is_address<Ref<Target>> && !converted<Ref<Target>>)
void load(input_archive& archive, Ref<Target>& ref) {
  ref = detail::maker<Ref<Target>>::make(archive);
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
