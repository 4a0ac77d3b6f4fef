/// @file
/// The rules for changes of copies that all stream stores share.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "persistence/streams/stream_store.hpp"

namespace casty::streams {

/// Returns the state of a history, or null if it does not exist. History 0 is the copy itself.
using state_finder = std::function<const copy_state*(std::uint32_t shard, std::uint64_t history)>;

/// Checks all changes, each against the result of the earlier ones. A gap up to `confirmed` counts
/// as a visible record, because it stands for a compacted one.
[[nodiscard]] journal_status check_changes(const store_write& write, std::uint32_t num_shards,
                                           const state_finder& state_of);

/// Makes an append or a truncation that `check_changes` has accepted.
void apply_to_state(copy_state& state, const stream_change& change);
/// The state of a damaged copy after `take_back`. It may lack records, so it must not pass for the
/// stream of an intact copy that returns later. Another first epoch makes it a different history.
[[nodiscard]] copy_state salvaged(copy_state damaged) noexcept;

/// The records up to this index are visible.
[[nodiscard]] inline std::uint64_t visible_end(const copy_state& state) noexcept {
  return state.end < state.confirmed.index ? state.end : state.confirmed.index;
}

/// The id that another store of the journal gets in a backup. It is not 0.
[[nodiscard]] store_id id_in_backup(store_id new_id, std::string_view type) noexcept;

// Failures that each store reports in the same words.
[[nodiscard]] journal_status other_num_shards(std::string_view type, std::uint32_t stored,
                                              std::uint32_t wanted);
[[nodiscard]] journal_status store_in_use(std::string_view type);
[[nodiscard]] journal_status store_without_id();
[[nodiscard]] journal_status entity_outside_streams(std::string_view entity);
[[nodiscard]] journal_status backup_exists(std::string_view path);

}  // namespace casty::streams
