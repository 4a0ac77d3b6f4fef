/// @file
/// Archives for cereal that write to and read from byte buffers, and check every length.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <memory>
#include <type_traits>
#include <utility>

#include <cereal/cereal.hpp>
#include <cereal/types/array.hpp>
#include <cereal/types/chrono.hpp>
#include <cereal/types/deque.hpp>
#include <cereal/types/list.hpp>
#include <cereal/types/map.hpp>
#include <cereal/types/memory.hpp>
#include <cereal/types/optional.hpp>
#include <cereal/types/set.hpp>
#include <cereal/types/string.hpp>
#include <cereal/types/tuple.hpp>
#include <cereal/types/unordered_map.hpp>
#include <cereal/types/unordered_set.hpp>
#include <cereal/types/utility.hpp>
#include <cereal/types/variant.hpp>
#include <cereal/types/vector.hpp>

#include "casty/wire/archive_classes.hpp"  // IWYU pragma: export
#include "casty/wire/bytes.hpp"
#include "casty/wire/detail/enum_functions.hpp"
#include "casty/wire/detail/lost_fields.hpp"
#include "casty/wire/detail/special_values.hpp"
#include "casty/wire/detail/times.hpp"
#include "casty/wire/elements.hpp"
#include "casty/wire/hash_tables.hpp"
#include "casty/wire/members.hpp"
#include "casty/wire/schema.hpp"
#include "casty/wire/shared_objects.hpp"

namespace casty::wire {

namespace detail {

// A struct without a portable name is in no schema, and so in no plan.
template <class Struct>
inline constexpr std::uint64_t struct_key_of = 0;
template <class Struct>
  requires has_a_name<Struct>
inline constexpr std::uint64_t struct_key_of<Struct> =
    detail::struct_key(name_of<Struct>, version_of<Struct>, member_count<Struct>);

// The numbers that a `cereal::BinaryData` consists of. `Data` is a pointer or an array.
template <class Data, class Unit = std::remove_cv_t<std::remove_all_extents_t<
                          std::remove_pointer_t<std::remove_cvref_t<Data>>>>>
using unit_of = std::conditional_t<std::is_void_v<Unit>, unsigned char, Unit>;

// These write and read the first `left` fields. Unlike lambdas, they are shared by all structs with
// the same types of fields.
struct field_writer {
  output_archive& archive;
  std::uint64_t& left;
  template <class... Fields>
  void operator()(const Fields&... fields) const {
    ((left > 0 ? (--left, (void)archive(fields)) : void()), ...);
  }
};
struct field_reader {
  input_archive& archive;
  std::uint64_t& left;
  template <class... Fields>
  void operator()(Fields&... fields) const {  // not `&&`: a temporary would lose what is read
    ((archive.begin_field(left) ? (void)archive(fields) : void()), ...);
  }
};

}  // namespace detail

// cereal finds these functions by their names. It calls the first ones before and after each value.
// They count nested structs, also those with serialization functions of their own. Every recursive
// type is nested through a struct.
template <own_archive Archive, class Type>
[[gnu::always_inline]] inline void prologue(Archive& archive, const Type&) {
  if constexpr (counts_as_struct<Type>) {
    archive.enter();
  }
}
template <own_archive Archive, class Type>
[[gnu::always_inline]] inline void epilogue(Archive& archive, const Type&) noexcept {
  if constexpr (counts_as_struct<Type>) {
    archive.leave();
  }
}

template <class Pointer>
using wrapped = cereal::memory_detail::PtrWrapper<Pointer>;

template <class Part>
void prologue(output_archive& archive, const wrapped<const std::shared_ptr<Part>&>& /*pointer*/) {
  archive.shared().begin<Part>(archive.value().depth);
}
template <class Part>
void epilogue(output_archive& archive, const wrapped<const std::shared_ptr<Part>&>& /*pointer*/) {
  archive.shared().end();
}
template <class Part>
void prologue(input_archive& archive, const wrapped<std::shared_ptr<Part>&>& /*pointer*/) {
  archive.shared().begin<Part>(archive.value().depth);
}
template <class Part>
void epilogue(input_archive& archive, const wrapped<std::shared_ptr<Part>&>& /*pointer*/) {
  archive.shared().end();
}

template <portable_number Number>
void save(output_archive& archive, const Number& number) {
  archive.bytes().append_number(number);
}
template <portable_number Number>
void load(input_archive& archive, Number& number) {
  number = archive.bytes().read_number<Number>();
}

template <class Value>
void save(output_archive& archive, const cereal::NameValuePair<Value>& pair) {
  archive(pair.value);
}
template <class Value>
void load(input_archive& archive, cereal::NameValuePair<Value>& pair) {
  archive(pair.value);
}

template <class Size>
void save(output_archive& archive, const cereal::SizeTag<Size>& tag) {
  archive.bytes().append_varint(tag.size);
}
template <class Size>
void load(input_archive& archive, cereal::SizeTag<Size>& tag) {
  tag.size = static_cast<std::remove_reference_t<Size>>(archive.read_size_tag());
}

template <class Number>
void save(output_archive& archive, const cereal::BinaryData<Number>& data) {
  using number = detail::unit_of<Number>;
  if constexpr (std::endian::native == std::endian::little || sizeof(number) == 1) {
    archive.bytes().append(data.data, static_cast<std::size_t>(data.size));
  } else {
    for (std::size_t at = 0; at < data.size / sizeof(number); ++at) {
      archive.bytes().append_number(static_cast<const number*>(data.data)[at]);
    }
  }
}
template <class Number>
void load(input_archive& archive, cereal::BinaryData<Number>& data) {
  using number = detail::unit_of<Number>;
  // Each bool is checked, because other values than 0 and 1 are invalid.
  if constexpr (!std::is_same_v<number, bool> &&
                (std::endian::native == std::endian::little || sizeof(number) == 1)) {
    archive.bytes().read(data.data, static_cast<std::size_t>(data.size));
  } else {
    for (std::size_t at = 0; at < data.size / sizeof(number); ++at) {
      static_cast<number*>(data.data)[at] = archive.bytes().read_number<number>();
    }
  }
}

namespace detail {

// Its vectors are copied at once. Other enums may have other values in another program.
template <class Type>
concept plain_byte = std::is_same_v<Type, std::byte> && !enum_with_functions<Type>;

}  // namespace detail

template <class Element, class Allocator>
  requires(!std::is_arithmetic_v<Element>)
void save(output_archive& archive, const std::vector<Element, Allocator>& elements) {
  if constexpr (detail::plain_byte<Element>) {
    archive.bytes().append_varint(elements.size());
    archive.bytes().append(elements.data(), elements.size());
  } else {
    wire::save_elements(archive, elements);
  }
}
template <class Element, class Allocator>
void save(output_archive& archive, const std::deque<Element, Allocator>& elements) {
  wire::save_elements(archive, elements);
}
template <class Element, class Allocator>
void save(output_archive& archive, const std::list<Element, Allocator>& elements) {
  wire::save_elements(archive, elements);
}
template <class Key, class Less, class Allocator>
void save(output_archive& archive, const std::set<Key, Less, Allocator>& elements) {
  wire::save_elements(archive, elements);
}
template <class Key, class Less, class Allocator>
void save(output_archive& archive, const std::multiset<Key, Less, Allocator>& elements) {
  wire::save_elements(archive, elements);
}
template <class Key, class Value, class Less, class Allocator>
void save(output_archive& archive, const std::map<Key, Value, Less, Allocator>& elements) {
  wire::save_elements(archive, elements);
}
template <class Key, class Value, class Less, class Allocator>
void save(output_archive& archive, const std::multimap<Key, Value, Less, Allocator>& elements) {
  wire::save_elements(archive, elements);
}
template <class Element, class Allocator>
  requires(!std::is_arithmetic_v<Element>)
void load(input_archive& archive, std::vector<Element, Allocator>& elements) {
  if constexpr (detail::plain_byte<Element>) {
    const byte_view bytes = archive.bytes().take(archive.bytes().read_count());
    elements.assign(bytes.data(), bytes.data() + bytes.size());
  } else {
    wire::load_elements(archive, elements);
  }
}
template <class Element, class Allocator>
void load(input_archive& archive, std::deque<Element, Allocator>& elements) {
  wire::load_elements(archive, elements);
}
template <class Element, class Allocator>
void load(input_archive& archive, std::list<Element, Allocator>& elements) {
  wire::load_elements(archive, elements);
}
template <class Key, class Less, class Allocator>
void load(input_archive& archive, std::multiset<Key, Less, Allocator>& elements) {
  wire::load_sorted<Key>(archive, elements);
}
template <class Key, class Value, class Less, class Allocator>
void load(input_archive& archive, std::multimap<Key, Value, Less, Allocator>& elements) {
  wire::load_sorted<std::pair<Key, Value>>(archive, elements);
}
// Like the function of cereal, but rejects a count that exceeds the remaining bytes.
template <class Number, class Allocator>
  requires(portable_number<Number> && !std::is_same_v<Number, bool>)
void load(input_archive& archive, std::vector<Number, Allocator>& numbers) {
  const std::size_t count = archive.bytes().read_count();
  if (count > archive.bytes().left() / sizeof(Number)) {
    archive.bytes().throw_bad("more numbers than bytes are left");
  }
  numbers.resize(count);
  archive(cereal::binary_data(numbers.data(), count * sizeof(Number)));
}

template <detail::calendar_type Date>
void save(output_archive& archive, const Date& date) {
  detail::calendar_codec<Date>::write(archive.bytes(), date);
}
template <detail::calendar_type Date>
void load(input_archive& archive, Date& date) {
  date = detail::calendar_codec<Date>::read(archive.bytes());
}

/// Aggregates, and structs that are adapted for Boost.Hana: the number of fields, followed by each
/// field.
template <derived_layout Struct>
void save(output_archive& archive, const Struct& value) {
  std::uint64_t left = archive.write_fields(detail::struct_key_of<Struct>, member_count<Struct>);
  detail::with_members(value, detail::field_writer{archive, left});
}
template <derived_layout Struct>
void load(input_archive& archive, Struct& value) {
  if constexpr (detail::was_stored_empty<Struct>) {
    if (detail::skip_lost_fields(archive, meta::type_name<Struct>)) {
      return;
    }
  }
  std::uint64_t left = archive.read_fields(member_count<Struct>);
  detail::with_members(value, detail::field_reader{archive, left});
  if (left != 0) [[unlikely]] {
    archive.skip_fields(detail::struct_key_of<Struct>, member_count<Struct>,
                        member_count<Struct> + left);
  }
}

}  // namespace casty::wire

CEREAL_SETUP_ARCHIVE_TRAITS(casty::wire::input_archive, casty::wire::output_archive)
