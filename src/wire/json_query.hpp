/// @file
/// Reads a request from the parameters of a query, by the same rules as from JSON.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "wire/form_tree.hpp"
#include "wire/json_reader.hpp"

namespace casty::wire {

/// A name and its value, both percent-decoded.
using query_parameter = std::pair<std::string, std::string>;

/// The value of an optional, or otherwise the type itself.
[[nodiscard]] const form& without_optional(const form& type) noexcept;
const form& without_optional(const form&& temporary) = delete;
/// True if the JSON of the type, or of the optional's value, is a string, a number or a boolean.
[[nodiscard]] bool is_scalar(const form& type) noexcept;

/// Each value is the JSON of its field, but without the quotes and escapes of a string. So `null`
/// is ordinary text. The last two arguments are as in `read_request`.
///
/// @throws  `json_error`, whose pointer names the parameter.
[[nodiscard]] request_bytes read_query(const form& request,
                                       std::span<const query_parameter> parameters,
                                       omitted_fields omitted,
                                       std::optional<std::string_view> caller_name = {});

}  // namespace casty::wire
