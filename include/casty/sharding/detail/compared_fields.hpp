/// @file
/// Encodes a value without its refs, so that an entity can compare two requests with one key.
///
/// A retry from another process has other refs. Journals contain the hash of these bytes, so the
/// encoding never changes.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>
#include <vector>

#include "casty/persistence/detail/request_records.hpp"
#include "casty/wire/codec.hpp"
#include "casty/wire/detail/sorted_tables.hpp"

namespace casty::detail {

/// A ref, or an optional or list of refs. Not even their number is compared.
template <class Type>
inline constexpr bool has_only_refs = wire::detail::is_address<Type>;
template <class Part>
inline constexpr bool has_only_refs<std::optional<Part>> = has_only_refs<std::remove_cv_t<Part>>;
template <wire::detail::counted List>
inline constexpr bool has_only_refs<List> = has_only_refs<typename List::value_type>;

template <bool WithEntities = false, class Type>
void encode_without_refs(wire::byte_buffer& to, const Type& value);

template <bool WithEntities, class Range>
void encode_elements_without_refs(wire::byte_buffer& to, const Range& range) {
  to.append_varint(std::size(range));
  if constexpr (requires { typename Range::hasher; }) {
    std::vector<wire::detail::sorted_tables::element> elements;
    for (const auto& each : range) {
      detail::encode_without_refs<WithEntities>(elements.emplace_back().order, each);
    }
    wire::detail::sorted_tables().sort(elements);
    for (const auto& each : elements) {
      to.append(each.order.view().data(), each.order.size());
    }
  } else {
    for (const auto& each : range) {
      detail::encode_without_refs<WithEntities>(to, each);
    }
  }
}

/// Whether it writes any bytes depends only on the type.
///
/// @tparam WithEntities  Keeps the type and the id of each `entity_ref`, which all processes share.
template <bool WithEntities, class Type>
void encode_without_refs(wire::byte_buffer& to, const Type& value) {
  using shape = wire::detail::shape<Type>;
  [[maybe_unused]] const auto encode = [&to](const auto&... parts) {
    (detail::encode_without_refs<WithEntities>(to, parts), ...);
  };
  if constexpr (WithEntities && shape::keyword == "entity") {
    shape::append_identity(to, value);
  } else if constexpr (WithEntities ? wire::detail::is_address<Type> : has_only_refs<Type>) {
    return;
  } else if constexpr (wire::serializable<Type>) {
    wire::encode_stored(to, value);
  } else if constexpr (wire::converted<Type>) {
    encode(stored_as<Type>::to_stored(value));
  } else if constexpr (shape::keyword == "optional" || shape::keyword == "pointer") {
    to.append_varint(value ? 1 : 0);
    if (value) {
      encode(*value);
    }
  } else if constexpr (shape::keyword == "variant" && requires { value.is_rejected(); }) {
    to.append_varint(value.is_rejected() ? 1 : 0);
    value.is_rejected() ? encode(value.reason()) : encode(value.value());
  } else if constexpr (shape::keyword == "variant") {
    to.append_varint(value.index());
    std::visit(encode, value);
  } else if constexpr (shape::keyword == "tuple") {
    std::apply(encode, value);
  } else if constexpr (wire::detail::counted<Type> || shape::keyword == "array") {
    detail::encode_elements_without_refs<WithEntities>(to, value);
  } else if constexpr (wire::derived_layout<Type>) {
    wire::for_each_member(value, encode);
  }
}

[[nodiscard]] std::uint64_t hash_of_fields(byte_view fields);

/// Hashes the first `count` fields of a request, for its key. The hash ignores refs, and the order
/// of hash tables.
template <class Message>
[[nodiscard]] hashed_fields hash_first_fields(const void* request, std::size_t count) {
  wire::byte_buffer bytes;
  const wire::detail::sorted_tables sorted;
  bool has_data_beside_refs = false;
  std::size_t position = 0;
  const auto encode = [&]<class Field>(const Field& field) {
    if (position++ >= count) {
      return;
    }
    if constexpr (wire::serializable<Field>) {
      wire::encode_stored(bytes, field);
    } else if constexpr (!has_only_refs<Field>) {
      const std::size_t earlier_size = bytes.size();
      detail::encode_without_refs(bytes, field);
      has_data_beside_refs = has_data_beside_refs || bytes.size() != earlier_size;
    }
  };
  wire::for_each_member(*static_cast<const Message*>(request), encode);
  return {detail::hash_of_fields(bytes.view()), has_data_beside_refs};
}

[[nodiscard]] std::uint64_t hash_of_enumerators(std::string_view description,
                                                const wire::detail::type_names* names);

/// An entity stores it with a key, whose hash has the numbers of enumerators. In another program,
/// they may mean other ones. 0 for a request without enumerators.
template <class Message>
[[nodiscard]] std::uint64_t enumerators_of() {
  if constexpr (wire::description_of<Message>.find("enum<") == std::string_view::npos) {
    return 0;
  } else {
    static const std::uint64_t hash = detail::hash_of_enumerators(
        wire::description_of<Message>, wire::detail::compared_names_of<Message>);
    return hash;
  }
}

using entity_ref_encoder = void (*)(wire::byte_buffer& to, const void* request, std::size_t count);

/// Null if the request has no `entity_ref`.
template <class Message>
[[nodiscard]] consteval entity_ref_encoder entity_ref_encoder_of() {
  if constexpr (wire::description_of<Message>.find("entity<") == std::string_view::npos) {
    return nullptr;
  } else {
    return [](wire::byte_buffer& to, const void* request, std::size_t count) {
      const wire::detail::sorted_tables sorted;
      std::size_t position = 0;
      wire::for_each_member(*static_cast<const Message*>(request), [&](const auto& field) {
        if (position++ < count) {
          detail::encode_without_refs<true>(to, field);
        }
      });
    };
  }
}

}  // namespace casty::detail
