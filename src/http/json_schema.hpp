/// @file
/// The JSON Schema (draft 2020-12) of a type, as one object without white space.
#pragma once

#include <string>

#include "casty/wire/json.hpp"
#include "wire/form_tree.hpp"
#include "wire/json_reader.hpp"

namespace casty::http {

/// Describes the JSON that the gateway accepts for a request, or for a part of one.
[[nodiscard]] std::string request_schema_of(const wire::form& type, wire::omitted_fields omitted,
                                            bool is_strict);

/// Describes the JSON that the gateway writes. Structs allow the added fields of a later program.
[[nodiscard]] std::string reply_schema_of(const wire::form& type, const json_options& options);

}  // namespace casty::http
