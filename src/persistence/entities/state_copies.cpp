#include "persistence/entities/state_copies.hpp"

#include <cstddef>
#include <new>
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
  std::vector<wire::detail::table_layout> tables;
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
    encoded.tables = layouts.tables();
  }
  return encoded;
}

void decode_with_tables(const state_codec& codec, void* state, const stored_snapshot& snapshot,
                        std::vector<wire::detail::table_layout> tables, std::string_view entity) {
  // NOLINTNEXTLINE(misc-const-correctness): the decoder changes it
  wire::detail::table_layouts layouts(std::move(tables));
  codec.load(state, snapshot, entity);
}

// A class may be unable to encode its initial value, but able to encode later ones.
bool reload_state(const state_codec& codec, void* state, std::string_view entity) try {
  encoded_state encoded = encode_with_tables(codec, state);
  decode_with_tables(codec, state, {0, std::move(encoded.value)}, std::move(encoded.tables),
                     entity);
  return true;
} catch (const std::bad_alloc&) {
  throw;
} catch (...) {
  return false;
}

stored_value as_cache(encoded_state state, const stored_type& cache) {
  if (state.tables.empty()) {
    return {cache, std::move(state.value.bytes)};
  }
  const state_with_tables whole{std::move(state.value.bytes), std::move(state.tables)};
  return {label_with_tables(cache), stored_value::of(whole).bytes};
}

std::vector<wire::detail::table_layout> take_tables(stored_value& snapshot,
                                                    const stored_type& cache) {
  if (!snapshot.type.label().name.ends_with(state_with_tables::stored_name.text) ||
      snapshot.type != label_with_tables(cache)) {
    return {};
  }
  auto whole = wire::decode_stored<state_with_tables>(stored_type::of<state_with_tables>().label(),
                                                      snapshot.bytes);
  snapshot = {cache, std::move(whole.state)};
  return std::move(whole.tables);
}

}  // namespace casty::detail
