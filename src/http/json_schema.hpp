/// @file
/// The JSON Schema (draft 2020-12) of a type, as one object without white space. Each struct and
/// enum is a reference into the `named_schemas`.
#pragma once

#include <string>

#include "casty/wire/json.hpp"
#include "http/named_schemas.hpp"
#include "wire/form_tree.hpp"
#include "wire/json_reader.hpp"

namespace casty::http {

/// Describes the body of a POST. The request itself is not a reference, because its operation
/// already has its name.
[[nodiscard]] std::string body_schema_of(const wire::form& request, wire::omitted_fields omitted,
                                         named_schemas& named);

/// Describes the JSON that the gateway accepts for a part of a request.
[[nodiscard]] std::string request_schema_of(const wire::form& type, wire::omitted_fields omitted,
                                            named_schemas& named);

/// Describes the JSON that the gateway writes. Structs allow the added fields of a later program.
[[nodiscard]] std::string reply_schema_of(const wire::form& type, const json_options& options,
                                          named_schemas& named);

}  // namespace casty::http
