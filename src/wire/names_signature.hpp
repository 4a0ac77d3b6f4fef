/// @file
/// The signature of a type: a short text with the names that its schema lacks. Labels and the
/// schemas of a link carry it, so a reader can find out how the writer has meant its bytes.
///
/// Each struct, class, enum, variant, set and map of the schema has one segment, in the order in
/// which they begin there. Dots separate the segments, and empty last ones are left out. A segment
/// has these parts, which are all optional:
///
///     N;      the `names_revision`
///     @       the keys of a set or map can repeat
///     % or &  a class with functions for cereal; the system clock has micro- or nanoseconds
///     !HASH   an enum with such functions, and the schema of their result
///     HASH    one for each field, alternative or value of an enum; "-" if it has no name
///
/// Journals contain signatures, so this format never changes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "wire/form_tree.hpp"

namespace casty::wire {

struct signature_segment {
  static constexpr char repeated_keys = '@';
  static constexpr char microseconds = '%';
  static constexpr char nanoseconds = '&';
  static constexpr char enum_functions = '!';

  std::uint32_t revision = 0;
  std::string trait = {};
  std::vector<std::string> words = {};  // hashes; empty for a place without a name
};

/// Empty for a type of casty.
[[nodiscard]] signature_segment segment_of(const form& part);

/// Empty if the type has no names.
///
/// @param names  May be null.
[[nodiscard]] std::string signature_of(std::string_view description,
                                       const detail::type_names* names);

using signature_segments = std::map<const schema_node*, signature_segment>;

/// The segments that are not empty, by the nodes of the writer's schema. It accepts any text.
[[nodiscard]] signature_segments read_signature(const schema_node& root, std::string_view text);

/// Among several signatures of types with one schema, finds the most similar one.
[[nodiscard]] std::size_t count_common_words(std::string_view one, std::string_view other);

}  // namespace casty::wire
