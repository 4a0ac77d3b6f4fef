#include "persistence/entities/state_copies.hpp"

#include <cstddef>
#include <string>
#include <utility>

#include "casty/wire/codec.hpp"
#include "casty/wire/detail/table_layouts.hpp"
#include "persistence/entities/snapshot_cache.hpp"
#include "wire/fixed_name.hpp"

namespace casty::detail {

struct state_with_tables {
  static constexpr fixed_name stored_name{"casty.state_with_tables"};

  std::vector<std::byte> state;
  std::vector<std::uint64_t> bucket_counts;
};

namespace {

stored_type label_with_tables(const stored_type& cache) {
  return derived_label(cache, stored_type::of<state_with_tables>());
}

}  // namespace

encoded_state encode_with_tables(const state_codec& codec, const void* state) {
  // NOLINTNEXTLINE(misc-const-correctness): the encoder changes it
  wire::detail::table_layouts layouts;
  encoded_state encoded{codec.save(state)};
  if (!layouts.are_usual()) {
    encoded.bucket_counts = layouts.bucket_counts();
  }
  return encoded;
}

void decode_with_tables(const state_codec& codec, void* state, const stored_snapshot& snapshot,
                        std::vector<std::uint64_t> bucket_counts, std::string_view entity) {
  // NOLINTNEXTLINE(misc-const-correctness): the decoder changes it
  wire::detail::table_layouts layouts(std::move(bucket_counts));
  codec.load(state, snapshot, entity);
}

// A class may be unable to encode its initial value, but able to encode later ones.
bool reload_state(const state_codec& codec, void* state, std::string_view entity) noexcept try {
  encoded_state encoded = encode_with_tables(codec, state);
  decode_with_tables(codec, state, {0, std::move(encoded.value)}, std::move(encoded.bucket_counts),
                     entity);
  return true;
} catch (...) {
  return false;
}

stored_value as_cache(encoded_state state, const stored_type& cache) {
  if (state.bucket_counts.empty()) {
    return {cache, std::move(state.value.bytes)};
  }
  const state_with_tables whole{std::move(state.value.bytes), std::move(state.bucket_counts)};
  return {label_with_tables(cache), stored_value::of(whole).bytes};
}

std::vector<std::uint64_t> take_bucket_counts(stored_value& snapshot, const stored_type& cache) {
  if (!snapshot.type.label().name.ends_with(state_with_tables::stored_name.text) ||
      snapshot.type != label_with_tables(cache)) {
    return {};
  }
  auto whole = wire::decode_stored<state_with_tables>(stored_type::of<state_with_tables>().label(),
                                                      snapshot.bytes);
  snapshot = {cache, std::move(whole.state)};
  return std::move(whole.bucket_counts);
}

}  // namespace casty::detail
