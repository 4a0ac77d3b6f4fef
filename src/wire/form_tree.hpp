/// @file
/// Joins the schema of a type with its names, for JSON and for the lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>
#include <vector>

#include "casty/wire/detail/names.hpp"
#include "wire/schema_tree.hpp"

namespace casty::wire {

enum class form_kind : std::uint8_t {
  nothing,
  boolean,
  character,
  integer,  // also a duration
  real,
  enumeration,
  time,  // RFC 3339
  date,
  text,
  c_string,  // a built-in array of `char`
  bytes,     // base64
  list,      // also a set or an array
  pairs,     // a map
  object,    // a map with keys of text
  tuple,
  optional,
  pointer,
  variant,
  structure,
  reply,
  opaque,  // the schema does not state its bytes
};

struct form {
  /// False if the number of elements precedes them.
  [[nodiscard]] bool is_array() const noexcept { return node->kind == schema_kind::array; }
  [[nodiscard]] bool has(detail::type_trait trait) const noexcept {
    return names != nullptr && names->trait == trait;
  }

  form_kind kind = form_kind::opaque;
  const schema_node* node = nullptr;
  const detail::type_names* names = nullptr;  // null: the value has its plainest form
  std::string_view label = {};
  /// Of the fields or the alternatives; of an enum, by value. A word is empty if it is unknown.
  std::vector<std::string_view> words = {};
  std::vector<const form*> parts = {};
  void (*check)(byte_view bytes) = nullptr;       // see `type_names`
  const detail::enum_codec* functions = nullptr;  // of an enum: only they can interpret its bytes
  bool is_signed = false;
  bool has_unique_keys = false;
  bool is_ask = false;  // of a reply: JSON is read as an ask, which the decoder's resolver receives
  // The unit of a duration or a time, in seconds. 0: it is a plain number.
  std::int64_t numerator = 0;
  std::int64_t denominator = 1;
  std::size_t object_bytes = 0;  // its `sizeof`, if it has names
};

/// The description must outlive it. It may be of an earlier or later program than the names.
class form_tree {
 public:
  /// @param names  May be null.
  form_tree(std::string_view description, const detail::type_names* names);
  /// For values with this label. Their enumerators get the names that they had for the writer.
  form_tree(const type_label& stored, const detail::type_names* names);

  /// Null if the description is invalid.
  [[nodiscard]] const form* root() const noexcept { return forms_.empty() ? nullptr : &forms_[0]; }

 private:
  [[nodiscard]] const form* add(const schema_node& node, const detail::type_names* names);

  schema_tree schema_;
  std::deque<form> forms_;
};

}  // namespace casty::wire
