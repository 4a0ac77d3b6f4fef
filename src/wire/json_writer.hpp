/// @file
/// Writes casty's bytes as JSON, by their form.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "wire/form_tree.hpp"
#include "wire/json_scalars.hpp"

namespace casty::wire {

struct json_style {
  bool int64_as_text = false;
  void (*append_text)(std::string& to, std::string_view text) = &append_json_text;
  bool* has_invalid_text = nullptr;  // is set if a text is not UTF-8
};

/// A struct without names is an array, and a variant without them is its value.
///
/// @returns  Nothing if the value has an opaque part, or very many parts without bytes.
/// @throws   `casty::error` with corrupt if the bytes do not fit the form.
[[nodiscard]] std::optional<std::string> write_json(const form& type, byte_view bytes,
                                                    const json_style& style);

}  // namespace casty::wire
