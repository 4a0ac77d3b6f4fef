/// @file
/// `to_json` and `from_json`: the JSON of a value, with the names of its fields. docs/json.md has
/// the form of each type.
///
/// Includes cereal.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/wire/detail/names.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a `Type` that is or contains one of these: a ref, a pointer, a struct that
/// contains itself, a class with functions for cereal, an enum whose functions for cereal are
/// versioned or cannot read, an optional in an optional, or a variant in which two alternatives
/// have the same name.
template <class Type, class Part>
struct has_no_json_form : detail::diagnostic {
  static_assert(detail::is_free_of<has_no_json_form>,
                "casty::json: this part of the type has no JSON form; replace it with a type that "
                "docs/json.md lists, or give a class a casty::stored_as");
};

struct json_options {
  /// Writes integers of 64 bits as text, because JavaScript rounds those above 2^53.
  bool int64_as_text = false;
};

/// The failure of `from_json`. Its code is bad_argument.
class [[gnu::visibility("default")]] json_error : public error {
 public:
  json_error(const std::string& pointer, const std::string& reason);

  /// The place of the mistake, such as "/lines/0/count" (RFC 6901). Empty: the whole text.
  [[nodiscard]] std::string_view pointer() const noexcept { return texts_->front(); }
  [[nodiscard]] std::string_view reason() const noexcept { return texts_->back(); }

 private:
  std::shared_ptr<const std::array<std::string, 2>> texts_;
};

namespace wire {

class form_tree;

namespace detail {

template <class... Parts>
consteval bool have_distinct_labels(meta::type_list<Parts...> /*alternatives*/) {
  const std::array labels{detail::label_in_variant<std::remove_cv_t<Parts>>()...};
  std::size_t equal_pairs = 0;
  for (const std::string_view one : labels) {
    for (const std::string_view other : labels) {
      equal_pairs += one == other ? 1U : 0U;
    }
  }
  return equal_pairs == labels.size();
}

template <class Type>
inline constexpr bool can_be_null = shape<Type>::keyword == "optional";
template <converted Type>
inline constexpr bool can_be_null<Type> = can_be_null<stored_form<Type>>;

template <class Type>
consteval bool lacks_own_json_form() {
  constexpr std::string_view keyword = shape<Type>::keyword;
  if constexpr (keyword == "optional") {
    return can_be_null<typename Type::value_type>;
  } else if constexpr (keyword == "variant") {
    return !detail::have_distinct_labels(typename shape<Type>::parts{});
  } else if constexpr (enum_with_functions<Type>) {
    return !enum_with_codec<Type>;
  } else {
    return is_address<Type> || keyword == "ref" || keyword == "pointer" ||
           (std::is_class_v<Type> && !shaped<Type> && !converted<Type> && !derived_layout<Type>);
  }
}

// A `std::type_identity` of the first part without a form, or of void.
template <class... Above>
consteval std::type_identity<void> json_flaw_of(meta::type_list<> /*parts*/) {
  return {};
}
template <class... Above, class First, class... Rest>
consteval auto json_flaw_of(meta::type_list<First, Rest...> /*parts*/) {
  using type = std::remove_cv_t<First>;
  if constexpr (is_among<type, Above...> || detail::lacks_own_json_form<type>()) {
    return std::type_identity<type>{};
  } else {
    constexpr auto inner = detail::json_flaw_of<Above..., type>(detail::named_parts<type>());
    if constexpr (std::is_void_v<typename decltype(inner)::type>) {
      return detail::json_flaw_of<Above...>(meta::type_list<Rest...>{});
    } else {
      return inner;
    }
  }
}

/// The diagnostic that names the first flaw of these parts of `Type`; otherwise `void`.
template <class Type, class Parts, bool IsRead = true>
auto find_json_complaint() {
  if constexpr (IsRead ? !sendable<Type> : !describable<Type>) {
    return std::type_identity<decltype(explain(flaw<Type, to_node>{}))>{};
  } else {
    using part = typename decltype(detail::json_flaw_of<>(Parts{}))::type;
    return std::type_identity<
        std::conditional_t<std::is_void_v<part>, void, has_no_json_form<Type, part>>>{};
  }
}
template <class Type, class Parts = meta::type_list<Type>, bool IsRead = true>
using json_complaint = typename decltype(detail::find_json_complaint<Type, Parts, IsRead>())::type;

[[nodiscard]] std::shared_ptr<const form_tree> make_forms(std::string_view description,
                                                          const type_names& names);
template <class Type>
[[nodiscard]] const form_tree& forms_of() {
  static const auto made = detail::make_forms(description_of<Type>, names_of<Type>::value);
  return *made;
}

[[nodiscard]] std::string json_of_bytes(const form_tree& forms, byte_view bytes,
                                        const json_options& options);
/// @throws  `json_error`.
[[nodiscard]] std::string bytes_of_json(const form_tree& forms, std::string_view json);

}  // namespace detail

}  // namespace wire

/// Returns `value` as JSON in one line. Bytes of a text that are not UTF-8 become U+FFFD.
template <class Type>
[[nodiscard]] std::string to_json(const Type& value, const json_options& options = {}) {
  using complaint = wire::detail::json_complaint<Type, meta::type_list<Type>, false>;
  if constexpr (std::is_void_v<complaint>) {
    wire::byte_buffer bytes;
    wire::detail::encode_with(bytes, value, wire::detail::origin::storage);
    return wire::detail::json_of_bytes(wire::detail::forms_of<Type>(), bytes.view(), options);
  } else {
    complaint::see();
  }
}

/// Reads a value from text that may come from strangers. It refuses unknown and repeated names,
/// and rounds no integer. A time is rounded down to its unit. Only a `std::optional` may be
/// missing.
///
/// @throws  `json_error`; `casty::error` with corrupt for a hash table with too many collisions.
template <class Type>
[[nodiscard]] Type from_json(std::string_view json) {
  if constexpr (std::is_void_v<wire::detail::json_complaint<Type>>) {
    const std::string bytes = wire::detail::bytes_of_json(wire::detail::forms_of<Type>(), json);
    return wire::decode<Type>(std::as_bytes(std::span(bytes)));
  } else {
    wire::detail::json_complaint<Type>::see();
  }
}

}  // namespace casty
