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

#include "casty/wire/bytes.hpp"
#include "casty/wire/detail/times.hpp"
#include "casty/wire/elements.hpp"
#include "casty/wire/hash_tables.hpp"
#include "casty/wire/members.hpp"
#include "casty/wire/schema.hpp"
#include "casty/wire/shared_objects.hpp"

namespace casty::wire {

/// Maximum nesting depth of structs. Both sides reject deeper values, because decoding them could
/// overflow the stack of the reader.
inline constexpr unsigned nesting_max = 128;

class field_plan;  // the fields in which another program's schema of a type differs

namespace detail {

[[nodiscard]] std::uint64_t common_fields(const field_plan& plan, std::uint64_t key,
                                          std::uint64_t known) noexcept;

// @throws  `casty::error` with schema_mismatch if the next variant holds an alternative that only
//          the other schema has.
void check_alternative(const field_plan& plan, byte_reader next, std::size_t known);

// A struct without a portable name is in no schema, and so in no plan.
template <class Struct>
inline constexpr std::uint64_t struct_key_of = 0;
template <class Struct>
  requires has_a_name<Struct>
inline constexpr std::uint64_t struct_key_of<Struct> =
    detail::struct_key(name_of<Struct>, version_of<Struct>, member_count<Struct>);

[[noreturn]] void throw_too_deep();
[[noreturn]] void throw_not_shareable();
[[noreturn]] void throw_other_fields(const byte_reader& reader, std::uint64_t stored,
                                     std::uint64_t known);

// Created on demand, because few archives need it.
shared_objects& made(std::unique_ptr<shared_objects>& objects);

}  // namespace detail

class message_writer;
class ref_resolver;  // defined by the layer that sends between nodes

/// Serializes values. Like in every archive of cereal, an object behind several `shared_ptr`s is
/// written once.
class output_archive : public cereal::OutputArchive<output_archive> {
 public:
  // Not inline, because the containers of cereal would be compiled for each source file.
  output_archive();
  [[deprecated("use begin")]] explicit output_archive(byte_buffer& to) : output_archive() {
    begin(to);
  }
  ~output_archive();

  /// Starts a value.
  void begin(byte_buffer& to, message_writer* message = nullptr) noexcept {
    value_ = {&to, message, 0};
  }
  /// The value that is being written; see `detail::outer_value`.
  struct value_state {
    byte_buffer* to = nullptr;
    message_writer* message = nullptr;
    unsigned depth = 0;
    bool is_stored = false;            // see `encode_stored`
    const field_plan* plan = nullptr;  // omits the fields that the reader does not know
  };
  [[nodiscard]] value_state& value() noexcept { return value_; }
  [[nodiscard]] byte_buffer& bytes() noexcept { return *value_.to; }
  /// Null if the value is not part of a message for another node.
  [[nodiscard]] message_writer* message() noexcept { return value_.message; }
  void enter() {
    if (++value_.depth > nesting_max) [[unlikely]] {
      detail::throw_too_deep();
    }
  }
  void leave() noexcept { --value_.depth; }
  /// Writes and returns the number of fields that follow, out of `known` ones.
  [[nodiscard]] std::uint64_t write_fields(std::uint64_t key, std::uint64_t known) {
    if (value_.plan != nullptr) [[unlikely]] {
      known = detail::common_fields(*value_.plan, key, known);
    }
    value_.to->append_varint(known);
    return known;
  }

  [[nodiscard]] detail::shared_objects& shared() { return detail::made(shared_); }
  // Hides the function of cereal with the same name, which cereal calls.
  [[nodiscard]] std::uint32_t registerSharedPointer(const std::shared_ptr<const void>& object);

 private:
  value_state value_;
  std::unique_ptr<detail::shared_objects> shared_;
};

/// Determines whether bytes with fewer fields than the type are accepted. Missing fields then keep
/// their default values.
enum class missing_fields : bool { refused, defaulted };

/// Deserializes values.
class input_archive : public cereal::InputArchive<input_archive> {
 public:
  input_archive();
  [[deprecated("use begin")]] explicit input_archive(
      byte_view from, missing_fields missing = missing_fields::refused)
      : input_archive() {
    begin(from, missing);
  }
  ~input_archive();

  /// Starts a value.
  void begin(byte_view from, missing_fields missing = missing_fields::refused,
             ref_resolver* refs = nullptr) noexcept {
    value_ = {byte_reader(from), refs, 0, missing};
  }
  struct value_state {
    byte_reader from{{}};
    ref_resolver* refs = nullptr;
    unsigned depth = 0;
    missing_fields missing = missing_fields::refused;
    bool is_stored = false;            // see `decode_stored`
    const field_plan* plan = nullptr;  // skips the fields that only the writer knows
  };
  [[nodiscard]] value_state& value() noexcept { return value_; }
  [[nodiscard]] byte_reader& bytes() noexcept { return value_.from; }
  [[nodiscard]] ref_resolver* refs() noexcept { return value_.refs; }
  void enter() {
    if (++value_.depth > nesting_max) [[unlikely]] {
      value_.from.throw_bad("nested too deep");
    }
  }
  void leave() noexcept { --value_.depth; }
  /// Returns the number of stored fields. Only with a plan, it may be above `known`.
  [[nodiscard]] std::uint64_t read_fields(std::uint64_t known) {
    const std::uint64_t stored = value_.from.read_varint();
    if (stored != known) [[unlikely]] {
      if (stored > known ? value_.plan == nullptr : value_.missing == missing_fields::refused) {
        detail::throw_other_fields(value_.from, stored, known);
      }
    }
    return stored;
  }
  /// Skips the fields from `known` to `stored`, after the known ones were read.
  void skip_fields(std::uint64_t key, std::uint64_t known, std::uint64_t stored);

  [[nodiscard]] detail::shared_objects& shared() { return detail::made(shared_); }
  // Hide the functions of cereal with the same names, which cereal calls.
  void registerSharedPointer(std::uint32_t number, std::shared_ptr<void> made);
  [[nodiscard]] std::shared_ptr<void> getSharedPointer(std::uint32_t number);

 private:
  value_state value_;
  std::unique_ptr<detail::shared_objects> shared_;
};

// cereal finds these functions by their names. It calls the first ones before and after each value.
// They count nested structs, also those with serialization functions of their own. Every recursive
// type is nested through a struct. The wrapper types of cereal do not count.
template <class Type>
inline constexpr bool counts_as_struct = std::is_class_v<Type> && !detail::shaped<Type>;
template <class Value>
inline constexpr bool counts_as_struct<cereal::NameValuePair<Value>> = false;
template <class Size>
inline constexpr bool counts_as_struct<cereal::SizeTag<Size>> = false;
template <class Number>
inline constexpr bool counts_as_struct<cereal::BinaryData<Number>> = false;
template <class Key, class Value>
inline constexpr bool counts_as_struct<cereal::MapItem<Key, Value>> = false;
template <class Pointer>
inline constexpr bool counts_as_struct<cereal::memory_detail::PtrWrapper<Pointer>> = false;
template <class Part>
inline constexpr bool counts_as_struct<std::shared_ptr<Part>> = false;

template <class Archive>
concept own_archive =
    std::is_same_v<Archive, output_archive> || std::is_same_v<Archive, input_archive>;

template <own_archive Archive, class Type>
void prologue(Archive& archive, const Type&) {
  if constexpr (counts_as_struct<Type>) {
    archive.enter();
  }
}
template <own_archive Archive, class Type>
void epilogue(Archive& archive, const Type&) noexcept {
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
  tag.size = static_cast<std::remove_reference_t<Size>>(archive.bytes().read_count());
}

template <class Number>
void save(output_archive& archive, const cereal::BinaryData<Number>& data) {
  using number = std::remove_cv_t<std::remove_pointer_t<std::remove_cvref_t<Number>>>;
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
  using number = std::remove_cv_t<std::remove_pointer_t<std::remove_cvref_t<Number>>>;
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

template <class Element, class Allocator>
  requires(!std::is_arithmetic_v<Element>)
void save(output_archive& archive, const std::vector<Element, Allocator>& elements) {
  wire::save_elements(archive, elements);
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
  wire::load_elements(archive, elements);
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
  wire::for_each_member(value, [&](const auto& field) {
    if (left > 0) {
      --left;
      archive(field);
    }
  });
}
template <derived_layout Struct>
void load(input_archive& archive, Struct& value) {
  std::uint64_t left = archive.read_fields(member_count<Struct>);
  wire::for_each_member(value, [&](auto& field) {
    if (left > 0) {
      --left;
      archive(field);
    }
  });
  if (left != 0) [[unlikely]] {
    archive.skip_fields(detail::struct_key_of<Struct>, member_count<Struct>,
                        member_count<Struct> + left);
  }
}

}  // namespace casty::wire

CEREAL_SETUP_ARCHIVE_TRAITS(casty::wire::input_archive, casty::wire::output_archive)
