/// @file
/// Encodes and decodes a state so that later events give the same results as without that.
///
/// The bytes of a hash table have its order. They lack its number of buckets and its load factor,
/// on which the order of later elements depends. Where these are not the usual ones, a cache keeps
/// them beside the state.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "casty/persistence/detail/entity_base.hpp"
#include "casty/wire/detail/table_layouts.hpp"

namespace casty::detail {

struct encoded_state {
  stored_value value;
  std::vector<wire::detail::table_layout> tables = {};  // empty if all are the usual ones
};

[[nodiscard]] encoded_state encode_with_tables(const state_codec& codec, const void* state);
void decode_with_tables(const state_codec& codec, void* state, const stored_snapshot& snapshot,
                        std::vector<wire::detail::table_layout> tables, std::string_view entity);

/// The value of a snapshot with this label, or with a label that is derived from it.
[[nodiscard]] stored_value as_cache(encoded_state state, const stored_type& cache);
/// If the value has that derived label, gives it the label `cache` and the bytes of its state.
///
/// @returns  The layouts of its tables.
[[nodiscard]] std::vector<wire::detail::table_layout> take_tables(stored_value& snapshot,
                                                                  const stored_type& cache);

}  // namespace casty::detail
