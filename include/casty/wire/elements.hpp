/// @file
/// Writes and reads the elements of lists and sorted containers.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>
#include <vector>

#include "casty/wire/detail/object_tracker.hpp"
#include "casty/wire/detail/special_types.hpp"

namespace casty::wire {

namespace detail {

[[noreturn]] void throw_without_bytes();

// Reads a value that may lack a default constructor: see maker.hpp.
template <class Type>
struct maker;

// True if an aggregate, or an aggregate within it, has a const field that takes memory.
template <class Type>
inline constexpr bool has_const_field = false;
template <class... Fields>
inline constexpr bool has_const_field<meta::type_list<Fields...>> =
    (((std::is_const_v<Fields> && !std::is_empty_v<Fields>) || has_const_field<Fields>) || ...);
template <derived_layout Struct>
  requires(!adapted_for_hana<Struct> &&
           !requires(Struct& value) { value = static_cast<Struct&&>(value); })
inline constexpr bool has_const_field<Struct> = has_const_field<meta::fields<Struct>>;

// True if a value is read into a default-constructed object.
template <class Type>
concept read_in_place = std::is_default_constructible_v<Type> && !has_const_field<Type>;

}  // namespace detail

// Elements that take no bytes are rejected in both directions: otherwise a few bytes could announce
// any number of elements.
template <class Archive, class Element>
void save_element(Archive& archive, const Element& element) {
  archive(element);
}
template <class Archive, class Key, class Value>
void save_element(Archive& archive, const std::pair<const Key, Value>& element) {
  archive(element.first, element.second);
}
template <class Archive, class Elements>
void save_elements(Archive& archive, const Elements& elements) {
  archive.bytes().append_varint(elements.size());
  const std::size_t start = archive.bytes().size();
  for (const auto& each : elements) {
    wire::save_element(archive, each);
  }
  if (archive.bytes().size() - start < elements.size()) [[unlikely]] {
    detail::throw_without_bytes();
  }
}

// Reads element by element, so that memory is allocated only for elements that were read, not for
// an announced count. Elements that take no bytes are rejected: nested lists of them could announce
// any number of elements.
template <class Archive, class LoadElement>
void load_each(Archive& archive, LoadElement load_element) {
  const std::size_t count = archive.bytes().read_count();
  const std::size_t start = archive.bytes().position();
  for (std::size_t left = count; left > 0; --left) {
    load_element();
  }
  if (archive.bytes().position() - start < count) [[unlikely]] {
    archive.bytes().throw_bad("elements without bytes");
  }
}
template <class Archive, class Sequence>
void load_elements(Archive& archive, Sequence& elements) {
  using element = typename Sequence::value_type;
  const auto append = [&] {
    if constexpr (detail::read_in_place<element>) {
      archive(elements.emplace_back());
    } else {
      elements.push_back(detail::maker<element>::make(archive));
    }
  };
  elements.clear();
  if constexpr (detail::is_instance_of<Sequence, std::vector> && detail::may_be_tracked<element>) {
    // The elements may defer data until the class around them ends, so they must stay in place.
    if (archive.functions().is_running) {
      elements.reserve(archive.capacity_for_vector(sizeof(element)));
    }
    wire::load_each(archive, [&, start = archive.tracker().now()] {
      if (elements.size() == elements.capacity()) {
        archive.tracker().expire(start, detail::lost_by_move<element>);
      }
      append();
    });
  } else {
    wire::load_each(archive, append);
  }
}
// Elements with equal keys keep their order. The function of cereal reverses it. The entry of a map
// is not read as a pair, which could have a `stored_as`.
template <class Element, class Archive, class Sorted>
void load_sorted(Archive& archive, Sorted& elements) {
  elements.clear();
  wire::load_each(archive, [&] {
    [[maybe_unused]] detail::object_tracker::position start;
    if constexpr (detail::may_be_tracked<Sorted>) {
      start = archive.tracker().now();
    }
    const std::size_t size = elements.size();
    if constexpr (!requires { typename Sorted::mapped_type; }) {
      elements.insert(elements.end(), detail::maker<Element>::make(archive));
    } else if constexpr (detail::read_in_place<typename Sorted::key_type> &&
                         detail::read_in_place<typename Sorted::mapped_type>) {
      auto key = typename Sorted::key_type();
      auto value = typename Sorted::mapped_type();
      archive(key, value);
      elements.emplace_hint(elements.end(), std::move(key), std::move(value));
    } else {
      auto key = detail::maker<typename Sorted::key_type>::make(archive);
      elements.emplace_hint(elements.end(), std::move(key),
                            detail::maker<typename Sorted::mapped_type>::make(archive));
    }
    const bool is_dropped = elements.size() == size;
    if (is_dropped) [[unlikely]] {
      archive.check_repeated_key();
    }
    if constexpr (detail::may_be_tracked<Sorted>) {
      archive.tracker().expire(
          start, is_dropped ? detail::held_by::unique_pointer : detail::lost_by_move<Element>);
    }
  });
}

}  // namespace casty::wire
