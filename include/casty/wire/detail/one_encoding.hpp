/// @file
/// Detects a program whose sources encode a standard type in two ways.
///
/// The encoding depends on whether a source includes `casty/wire/std_types.hpp`, or functions for
/// cereal. The linker keeps an arbitrary copy of each template, so the bytes could differ from
/// their schema, or between two builds. No compiler sees both sources, so each one notes its choice
/// before `main`.
#pragma once

#include <cstdint>
#include <string_view>

#include "casty/meta/type_name.hpp"

namespace casty::wire::detail {

enum class encoded_by : std::uint8_t { nothing, std_types, functions };

/// Sets `known` to `chosen`, and returns true.
///
/// @throws  `casty::error` with bad_argument if another encoding of the type is known.
bool note_encoding(encoded_by& known, encoded_by chosen, std::string_view type);

template <class Type>
inline constinit encoded_by encoding_of = encoded_by::nothing;

/// A use of this variable makes the note.
template <class Type, encoded_by Chosen>
// NOLINTNEXTLINE(bugprone-throwing-static-initialization): such a program must not start
inline const bool encoding_note =
    detail::note_encoding(encoding_of<Type>, Chosen, meta::type_name<Type>);

}  // namespace casty::wire::detail
