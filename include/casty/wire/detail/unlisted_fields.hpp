/// @file
/// Finds out whether an adaptation for Boost.Hana leaves out a field of its struct.
///
/// The fields of an aggregate and of its bases are counted. For any other class, a gap between the
/// listed fields reveals an unlisted one, unless alignment explains the gap.
///
/// Includes cereal.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/meta/bases.hpp"
#include "casty/wire/detail/adapted_fields.hpp"
#include "casty/wire/detail/aggregate_flaws.hpp"
#include "casty/wire/members.hpp"

namespace casty::wire::detail {

// Each element of a built-in array counts as a field.
struct field_count {
  std::size_t least = 0;
  bool is_exact = true;

  constexpr field_count operator+(const field_count& other) const noexcept {
    return {least + other.least, is_exact && other.is_exact};
  }
};

struct field_summary {
  std::size_t initializers = 0;
  std::size_t padded_bytes = 0;  // if each field had the alignment of its struct
  bool are_members = true;
  bool are_references = true;
  bool have_offsets = true;
};

constexpr std::size_t aligned_up(std::size_t offset, std::size_t alignment) noexcept {
  return (offset + alignment - 1) / alignment * alignment;
}

// Sums up the listed fields that the class `owner` declares, or all of them.
template <class Struct>
consteval field_summary summarize(std::string_view owner = {}) {
  field_summary sum;
  for (const field_place& each : places_of<Struct>) {
    if (owner.empty() || each.owner == owner) {
      sum.initializers += each.initializers;
      sum.padded_bytes += detail::aligned_up(each.size, alignof(Struct));
      sum.are_members = sum.are_members && each.is_member;
      sum.are_references = sum.are_references && each.is_reference;
      sum.have_offsets = sum.have_offsets && each.offset != unknown_offset;
    }
  }
  return sum;
}

// A trial initialization takes the compiler time and memory for each value.
inline constexpr std::size_t tried_initializers_max = 8192;

template <class Struct, class Class>
consteval field_count count_fields();

template <class Struct, class Class, class... Bases>
consteval field_count count_with_bases(meta::type_list<Bases...> /*bases*/) {
  constexpr field_count inherited = (field_count{} + ... + detail::count_fields<Struct, Bases>());
  constexpr auto listed = detail::summarize<Struct>(meta::detail::pretty<Class>()).initializers;
  if constexpr (listed > tried_initializers_max) {
    return inherited + field_count{0, false};
  } else if constexpr (listed > meta::detail::fields_max) {
    using one_more = std::make_integer_sequence<unsigned, sizeof...(Bases) + listed + 1>;
    return inherited +
           field_count{meta::detail::takes_any_values<Class, one_more> ? listed + 1 : 0, false};
  } else {
    using values = meta::detail::initializers_of<Class>;
    using positions = std::make_integer_sequence<unsigned, values::count>;
    if constexpr (!meta::detail::takes_values<Class, positions> ||
                  values::count < sizeof...(Bases)) {
      return inherited + field_count{0, false};
    } else {
      constexpr bool is_exact =
          !has_further_field<Class, positions> &&
          detail::find_anonymous<Class, values, members<Struct>>(positions{}) == 0;
      return inherited + field_count{values::count - sizeof...(Bases), is_exact};
    }
  }
}

template <class Base, class Struct, std::size_t... Positions>
consteval bool is_listed_whole(std::index_sequence<Positions...> /*all*/) {
  return ((std::is_same_v<adapted_type<Struct, Positions>, Base> &&
           !adapted_field<Struct, Positions>::is_member) ||
          ...);
}

// Counts the fields of `Class`, which is `Struct` or one of its bases.
template <class Struct, class Class>
consteval field_count count_fields() {
  if constexpr (detail::is_listed_whole<Class, Struct>(adapted_positions<Struct>{})) {
    return {1};
  } else if constexpr (std::is_empty_v<Class>) {
    return {};
  } else if constexpr (std::is_aggregate_v<Class>) {
    return detail::count_with_bases<Struct, Class>(meta::bases<Class>{});
  } else {
    return {0, false};
  }
}

// The compiler puts `next` right behind the last field of a class, unless C could declare the
// class.
template <class Class>
struct followed {
  using owner = followed;
  using result = char&;
  static constexpr char* address(followed& object) noexcept { return &object.next; }

  [[no_unique_address]] Class value;
  char next;
};

// `end` is the end of the last listed field, and `is_own` is true if `Struct` declares that field.
template <class Struct>
consteval bool has_gap_at_end(std::size_t end, bool is_own) {
  constexpr std::size_t used = offset_of<followed<Struct>, followed<Struct>>;
  constexpr bool shows_end = used < sizeof(Struct) || !std::is_standard_layout_v<Struct> ||
                             !std::is_trivially_default_constructible_v<Struct>;
  if (used != unknown_offset && shows_end && is_own) {
    return used > end;
  }
  constexpr bool has_padding = !std::has_unique_object_representations_v<Struct>;
  return sizeof(Struct) > detail::aligned_up(end, has_padding ? alignof(Struct) : 1);
}

template <class Struct>
consteval bool has_gap() {
  std::size_t alignment_max = std::is_polymorphic_v<Struct> ? alignof(void*) : 1;
  for (const field_place& each : places_of<Struct>) {
    alignment_max = std::max(alignment_max, each.alignment);
  }
  std::size_t end = 0;
  std::string_view owner;
  for (const std::size_t at : memory_order_of<Struct>) {
    const field_place& field = places_of<Struct>[at];
    // A base class has its own alignment, and may begin with pointers to virtual tables.
    const bool may_begin_class = field.owner != owner || !field.is_member;
    const bool may_follow_tables =
        std::is_polymorphic_v<Struct> && may_begin_class && field.offset % alignof(void*) == 0;
    const std::size_t alignment = std::has_unique_object_representations_v<Struct> ? 1
                                  : may_begin_class || alignof(Struct) > alignment_max
                                      ? alignof(Struct)
                                      : std::min(field.alignment, alignof(Struct));
    if (field.offset > detail::aligned_up(end, alignment) && !may_follow_tables) {
      return true;
    }
    end = std::max(end, field.offset + field.size);
    owner = field.is_member ? field.owner : std::string_view();
  }
  return detail::has_gap_at_end<Struct>(end, owner == meta::detail::pretty<Struct>());
}

/// True if the adaptation of `Struct` does not list all its fields.
template <class Struct>
consteval bool has_unlisted_field() {
  constexpr field_summary listed = detail::summarize<Struct>();
  constexpr field_count found = detail::count_fields<Struct, Struct>();
  if constexpr (found.least > listed.initializers) {
    return true;
  } else if constexpr (std::is_empty_v<Struct> || (found.is_exact && listed.are_members &&
                                                   found.least == listed.initializers)) {
    return false;
  } else if constexpr (listed.have_offsets) {
    return detail::has_gap<Struct>();
  } else {
    return listed.are_references && std::is_standard_layout_v<Struct> &&
           sizeof(Struct) > listed.padded_bytes;
  }
}

/// True if two fields have the same name, or if a name contains the punctuation of schemas.
template <class Struct, std::size_t... Positions>
consteval bool has_unusable_name(std::index_sequence<Positions...> /*all*/) {
  const std::array<std::string_view, sizeof...(Positions)> names{
      detail::member_name<Struct, Positions>()...};
  for (std::size_t at = 0; at != names.size(); ++at) {
    for (const char letter : names[at]) {
      for (const char reserved : "/{}<>,=*^") {
        if (letter == reserved) {
          return true;
        }
      }
    }
    for (std::size_t earlier = 0; earlier < at; ++earlier) {
      if (names[earlier] == names[at]) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace casty::wire::detail
