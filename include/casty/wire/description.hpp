/// @file
/// The schema of a type as text, and its fingerprint. Both are equal for all compilers and
/// platforms, except for inline namespaces, and for the units that `std::chrono` leaves open.
///
///     bank::Deposited/1{i64,text}
///
/// - A struct consists of its name, version and fields. Fields that are adapted for Boost.Hana
///   begin with `name=`.
/// - `*` takes the place of the fields if the struct has serialization functions of its own.
/// - `^` marks a struct that contains itself.
/// - A time point of the system clock is `enum<its duration>`.
/// - An `actor_ref` is `ref<its protocol>`, and a `reply_to` is `reply<type of the reply>`.
///
/// Includes cereal.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "casty/wire/detail/enum_functions.hpp"
#include "casty/wire/detail/shapes.hpp"
#include "casty/wire/members.hpp"
#include "casty/wire/schema.hpp"
#include "casty/wire/serializable.hpp"

namespace casty::wire {

namespace detail {

// The output for a description. A first pass only measures, and a second one stores the characters.
// Both use the same class, so that `describe` is instantiated once for each type.
struct description_sink {
  bool stores = false;
  char* letters = nullptr;
  std::size_t length = 0;
  bool has_exact_struct = false;
  bool has_own_functions = false;

  constexpr void put(const char* text) noexcept {
    for (; *text != 0; ++text, ++length) {
      if (stores) {
        letters[length] = *text;
      }
    }
  }
  constexpr void put(std::string_view text) noexcept {
    if (!stores) {
      length += text.size();
      return;
    }
    for (const char letter : text) {
      letters[length++] = letter;
    }
  }
  // Called for each struct, and for each enum with serialization functions.
  template <class Struct>
  constexpr void meet() noexcept {
    has_exact_struct = has_exact_struct || marked_exact<Struct>;
    has_own_functions = has_own_functions || !derived_layout<Struct>;
  }
};

template <class Sink>
constexpr void put_number(Sink& to, std::uint64_t number) {
  char digits[20] = {};
  std::size_t first = sizeof(digits);
  do {
    digits[--first] = static_cast<char>('0' + number % 10);
    number /= 10;
  } while (number != 0);
  to.put({digits + first, sizeof(digits) - first});
}

template <class Number>
constexpr std::string_view number_name() noexcept {
  constexpr std::string_view names[] = {"u8",  "i8",  "u16", "i16", "u32",
                                        "i32", "u64", "i64", "f32", "f64"};
  if constexpr (std::is_same_v<Number, bool>) {
    return "bool";
  } else if constexpr (std::is_same_v<Number, char>) {
    return "char";  // `char` is signed on some platforms only
  } else if constexpr (std::is_floating_point_v<Number>) {
    return sizeof(Number) == 4 ? names[8] : names[9];
  } else {
    constexpr std::size_t power = sizeof(Number) == 1   ? 0
                                  : sizeof(Number) == 2 ? 1
                                  : sizeof(Number) == 4 ? 2
                                                        : 3;
    return names[2 * power + (std::is_signed_v<Number> ? 1 : 0)];
  }
}

template <class Type, class... Above, class Sink>
constexpr void describe(Sink& to);

// The description of a plain type does not depend on the structs around it.
template <class Sink, class Type, class... Above>
inline constexpr void (*describer)(Sink&) = &detail::describe<Type, Above...>;
template <class Sink, class Type, class... Above>
  requires is_plain<Type>
inline constexpr void (*describer<Sink, Type, Above...>)(Sink&) = &detail::describe<Type>;

template <class... Above, class Sink, class... Parts>
constexpr void describe_parts(Sink& to, meta::type_list<Parts...>) {
  bool is_first = true;
  const auto comma = [&] {
    to.put(is_first ? "" : ",");
    is_first = false;
  };
  ((comma(), detail::describe<std::remove_cv_t<Parts>, Above...>(to)), ...);
}

template <class Type, class... Above, class Sink>
constexpr void describe_shaped(Sink& to) {
  to.put(shape<Type>::keyword);
  if constexpr (is_address<Type> && shape<Type>::parts::size == 0) {
    to.put("<");
    to.put(name_of<typename shape<Type>::protocol>);
    to.put(">");
  } else if constexpr (shape<Type>::parts::size != 0) {
    to.put("<");
    detail::describe_parts<Above..., Type>(to, typename shape<Type>::parts{});
    if constexpr (requires { shape<Type>::extent; }) {
      to.put(",");
      detail::put_number(to, shape<Type>::extent);
    }
    if constexpr (requires { shape<Type>::divisor; }) {
      to.put(",");
      detail::put_number(to, shape<Type>::divisor);
    }
    to.put(">");
  }
}

template <class Type, class... Above, class Sink, std::size_t... Positions, class... Fields>
constexpr void describe_fields(Sink& to, std::index_sequence<Positions...>,
                               meta::type_list<Fields...>) {
  if constexpr (adapted_for_hana<Type>) {
    ((to.put(Positions == 0 ? "" : ","), to.put(detail::member_name<Type, Positions>()),
      to.put("="), detail::describe<Fields, Above..., Type>(to)),
     ...);
  } else {
    ((to.put(Positions == 0 ? "" : ","), describer<Sink, Fields, Above..., Type>(to)), ...);
  }
}

template <class Type, class... Above, class Sink>
constexpr void describe(Sink& to) {
  if constexpr (has_unused_stored_as<Type>) {
    (void)sizeof(stored_as_is_ignored<Type>);
  }
  if constexpr (portable_number<Type>) {
    to.put(detail::number_name<Type>());
  } else if constexpr (converted<Type>) {
    detail::describe<stored_form<Type>, Above...>(to);
  } else if constexpr (std::is_enum_v<Type>) {
    if constexpr (enum_with_functions<Type> && requires { to.template meet<Type>(); }) {
      to.template meet<Type>();
    }
    to.put("enum<");
    to.put(detail::number_name<std::underlying_type_t<Type>>());
    to.put(">");
  } else if constexpr (shaped<Type>) {
    detail::describe_shaped<Type, Above...>(to);
  } else {
    if constexpr (requires { to.template meet<Type>(); }) {
      to.template meet<Type>();
    }
    to.put(name_of<Type>);
    to.put("/");
    detail::put_number(to, version_of<Type>);
    if constexpr (is_among<Type, Above...>) {
      to.put("^");
    } else if constexpr (derived_layout<Type>) {
      to.put("{");
      detail::describe_fields<Type, Above...>(to, std::make_index_sequence<member_count<Type>>{},
                                              members<Type>{});
      to.put("}");
    } else {
      to.put("*");
    }
  }
}

template <class Type>
inline constexpr description_sink measured = [] {
  description_sink counted;
  detail::describe<Type>(counted);
  return counted;
}();

template <class Type>
consteval auto written() {
  std::array<char, measured<Type>.length> text = {};
  description_sink to{.stores = true, .letters = text.data()};
  detail::describe<Type>(to);
  return text;
}

template <class Type>
inline constexpr auto description_text = detail::written<Type>();

}  // namespace detail

/// The schema of `Type` as text.
template <detail::describable Type>
inline constexpr std::string_view description_of{detail::description_text<Type>.data(),
                                                 detail::description_text<Type>.size()};

template <detail::describable Type>
inline constexpr std::uint64_t fingerprint_of = wire::fingerprint_of_text(description_of<Type>);

/// True if `Type` is or contains a struct whose `casty::schema` has `is_exact = true`. Then a node
/// refuses the message from a peer with other fields, and stored fields are never skipped.
template <sendable Type>
inline constexpr bool is_exact = detail::measured<Type>.has_exact_struct;

/// True if bytes with the schema `older` can be read with the schema `newer`. The only allowed
/// difference is that `older` lacks fields at the end of structs. The names of structs may differ,
/// but not their versions.
[[nodiscard]] bool extends(std::string_view newer, std::string_view older) noexcept;

}  // namespace casty::wire
