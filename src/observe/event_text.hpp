/// @file
/// Shows a stored value to an operator: by its stored schema, and with the names of the program if
/// it has them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "casty/persistence/journal.hpp"
#include "casty/wire/detail/names.hpp"

namespace casty::observe {

using known_names = std::span<const wire::detail::named_value>;

/// Returns the value in JSON. A struct is an array, or an object if its fields have names.
///
/// @param schema  See casty/wire/description.hpp.
/// @returns  Nothing if the value has a struct with serialization functions of its own.
/// @throws   `casty::error` with corrupt if the bytes do not fit the schema.
[[nodiscard]] std::optional<std::string> decode_by_schema(
    const wire::type_label& type, byte_view bytes, const wire::detail::type_names* names = nullptr);

/// An object with `type`, `schema`, `damage`, and either `fields` or hexadecimal `bytes`.
[[nodiscard]] std::string value_json(const wire::type_label& type, byte_view bytes,
                                     known_names names);
/// The same, with `entity`, `key`, `sequence` and `time`.
[[nodiscard]] std::string event_json(const std::string& entity, std::uint64_t sequence,
                                     const stored_value& event, known_names names = {});

}  // namespace casty::observe
