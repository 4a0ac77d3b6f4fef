/// @file
/// Skips encoded values by their schema, without their types.
#pragma once

#include <span>

#include "casty/wire/bytes.hpp"
#include "wire/schema_tree.hpp"

namespace casty::wire {

/// Skips one value for each schema. The time is linear in the bytes.
///
/// @throws  `casty::error` with corrupt, also for a ref, a `reply_to`, or a type with serialization
///          functions of its own.
void skip_values(byte_reader& from, std::span<const schema_node* const> schemas);

}  // namespace casty::wire
