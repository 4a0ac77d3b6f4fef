/// @file
/// Writes and reads the elements of lists and sorted containers.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>

namespace casty::wire {

namespace detail {

[[noreturn]] void throw_without_bytes();

// Reads a value that may lack a default constructor: see maker.hpp.
template <class Type>
struct maker;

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
  elements.clear();
  wire::load_each(archive, [&] {
    using element = typename Sequence::value_type;
    if constexpr (std::is_default_constructible_v<element>) {
      archive(elements.emplace_back());
    } else {
      elements.push_back(detail::maker<element>::make(archive));
    }
  });
}
// Elements with equal keys keep their order. The function of cereal reverses it.
template <class Element, class Archive, class Sorted>
void load_sorted(Archive& archive, Sorted& elements) {
  elements.clear();
  wire::load_each(archive,
                  [&] { elements.insert(elements.end(), detail::maker<Element>::make(archive)); });
}

}  // namespace casty::wire
