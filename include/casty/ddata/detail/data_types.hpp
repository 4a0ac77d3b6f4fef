/// @file
/// Checks, encodes and decodes the types of keys and values.
///
/// Includes cereal.
#pragma once

#include <optional>
#include <type_traits>
#include <unordered_map>
#include <unordered_set>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/ddata/detail/data_handle.hpp"
#include "casty/wire/codec.hpp"

namespace casty {

// diagnostic
/// Diagnostic for the key of a map, or the element of a set, that is or contains a `Culprit`: a
/// floating-point number or an unordered container. Keys are compared by their encoded bytes, and
/// equal values of these types can have different bytes.
template <class Key, class Culprit>
struct cannot_be_a_key : detail::diagnostic {
  static_assert(detail::is_free_of<cannot_be_a_key>,
                "casty::distributed: equal keys of this type can have different bytes; use "
                "integers instead of floating-point numbers, and ordered containers instead of "
                "unordered ones");
};

namespace detail {

template <class Type>
inline constexpr bool has_ambiguous_bytes = std::is_floating_point_v<Type>;
template <class... Parameters>
inline constexpr bool has_ambiguous_bytes<std::unordered_set<Parameters...>> = true;
template <class... Parameters>
inline constexpr bool has_ambiguous_bytes<std::unordered_map<Parameters...>> = true;

template <class Type, class... Above>
consteval auto key_culprit_of();

// A `std::type_identity` of the first culprit, or of void.
template <class... Above>
consteval std::type_identity<void> key_culprit_among(meta::type_list<> /*parts*/) {
  return {};
}
template <class... Above, class First, class... Rest>
consteval auto key_culprit_among(meta::type_list<First, Rest...> /*parts*/) {
  using culprit = decltype(detail::key_culprit_of<std::remove_cv_t<First>, Above...>());
  if constexpr (std::is_void_v<typename culprit::type>) {
    return detail::key_culprit_among<Above...>(meta::type_list<Rest...>{});
  } else {
    return culprit{};
  }
}

template <class Type, class... Above>
consteval auto key_culprit_of() {
  constexpr bool is_new = !wire::detail::is_among<Type, Above...>;
  if constexpr (has_ambiguous_bytes<Type>) {
    return std::type_identity<Type>{};
  } else if constexpr (wire::converted<Type>) {
    return detail::key_culprit_of<wire::stored_form<Type>, Above...>();
  } else if constexpr (is_new && wire::detail::shaped<Type>) {
    return detail::key_culprit_among<Above..., Type>(typename wire::detail::shape<Type>::parts{});
  } else if constexpr (is_new && wire::derived_layout<Type>) {
    return detail::key_culprit_among<Above..., Type>(wire::members<Type>{});
  } else {
    return std::type_identity<void>{};
  }
}

/// @throws  `casty::error` with schema_mismatch.
[[noreturn]] void throw_other_value(const wire::type_label& stored,
                                    const wire::type_label& expected);

// For a type that cannot be serialized, `data_codec_of` has the only error.
template <class Value>
[[nodiscard]] Value decode_value(const wire::type_label& stored, byte_view bytes,
                                 bool skips_fields) {
  if constexpr (wire::detail::storable<Value>) {
    if (!wire::detail::accept_title<Value>(stored.name)) {
      detail::throw_other_value(stored, wire::label_of<Value>);
    }
    bool has_skipped = false;
    return wire::decode_stored<Value>(stored, bytes, skips_fields ? &has_skipped : nullptr);
  } else {
    detail::throw_error(errc::bad_argument);
  }
}

template <class Value>
[[nodiscard]] std::optional<Value> value_in(data_outcome& outcome) {
  if (outcome.label == nullptr) {
    return std::nullopt;
  }
  return std::optional<Value>(
      std::in_place,
      detail::decode_value<Value>(*outcome.label, outcome.value, outcome.skips_fields));
}

template <class Value>
[[nodiscard]] const data_codec* data_codec_of() noexcept {
  if constexpr (wire::detail::storable<Value>) {
    static constexpr data_codec codec{
        &wire::label_of<Value>,
        [](wire::byte_buffer& to, const void* value) {
          wire::encode(to, *static_cast<const Value*>(value));
        },
        [](wire::byte_buffer& to, const wire::type_label& stored, byte_view bytes, bool skips) {
          wire::encode(to, detail::decode_value<Value>(stored, bytes, skips));
        },
        wire::detail::spelling_of<Value>, &wire::detail::labels_of<Value>};
    return &codec;
  } else {
    decltype(explain(wire::detail::stored_flaw<Value>{}))::see();
    return nullptr;
  }
}

template <class Key>
[[nodiscard]] const data_codec* key_codec_of() noexcept {
  if constexpr (wire::detail::storable<Key>) {
    using culprit = typename decltype(detail::key_culprit_of<Key>())::type;
    if constexpr (!std::is_void_v<culprit>) {
      cannot_be_a_key<Key, culprit>::see();
    }
  }
  return detail::data_codec_of<Key>();
}

}  // namespace detail

}  // namespace casty
