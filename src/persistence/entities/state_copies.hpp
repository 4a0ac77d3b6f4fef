/// @file
/// Encodes and decodes a state so that later events give the same results as without that.
///
/// The bytes of a hash table have its order, but not its number of buckets, on which the order of
/// later elements depends. Where that number is not the usual one, a cache keeps it beside the
/// state.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "casty/persistence/detail/entity_base.hpp"

namespace casty::detail {

struct encoded_state {
  stored_value value;
  std::vector<std::uint64_t> bucket_counts = {};  // empty if all are the usual ones
};

[[nodiscard]] encoded_state encode_with_tables(const state_codec& codec, const void* state);
void decode_with_tables(const state_codec& codec, void* state, const stored_snapshot& snapshot,
                        std::vector<std::uint64_t> bucket_counts, std::string_view entity);

/// The value of a snapshot with this label, or with a label that is derived from it.
[[nodiscard]] stored_value as_cache(encoded_state state, const stored_type& cache);
/// If the value has that derived label, gives it the label `cache` and the bytes of its state.
///
/// @returns  The bucket counts.
[[nodiscard]] std::vector<std::uint64_t> take_bucket_counts(stored_value& snapshot,
                                                            const stored_type& cache);

}  // namespace casty::detail
