/// @file
/// Decodes a stored value by its stored schema alone, without the type of the program.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "casty/wire/bytes.hpp"

namespace casty::observe {

/// Returns the value in JSON. A struct is an array, or an object if its fields have names.
///
/// @param schema  See casty/wire/description.hpp.
/// @returns  Nothing if the value has a part whose form the schema does not state: a struct with
///           serialization functions of its own, or a pointer.
/// @throws   `casty::error` with corrupt if the bytes do not fit the schema.
[[nodiscard]] std::optional<std::string> decode_by_schema(std::string_view schema, byte_view bytes);

}  // namespace casty::observe
