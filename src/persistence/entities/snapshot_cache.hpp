/// @file
/// The labels of snapshots that are only a cache.
///
/// A snapshot keeps the result of the event handlers that made it. So a snapshot has a hash
/// in its name, "casty.cache/HASH/STATE", which stands for these handlers and the initial state. A
/// program with another hash takes it for one of another type, and replays the events. Earlier
/// releases do that, too.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "casty/persistence/detail/entity_kind.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::detail {

struct handler_versions {
  /// See `entity_options::replay_version`. Without it, the build and `program` stand for it.
  std::optional<std::string> replay = {};
  std::string program = {};
  /// Each actor of `stored_in` may have its own initial state. The process and the journal keep
  /// every label, so the label covers the initial state only for a hosted type.
  bool is_hosted = false;
};

struct state_hash {
  std::uint64_t exact = 0;      // does not depend on the order of standard hash tables
  std::uint64_t unordered = 0;  // does not depend on the order of the bytes at all
};

[[nodiscard]] state_hash hash_of_state(const state_codec& codec, const void* state);
/// @param code  Has a codec.
[[nodiscard]] stored_type cache_label(const entity_code& code, const handler_versions& versions);
/// A further label, which no program accepts as current.
[[nodiscard]] stored_type provisional_label(const stored_type& cache);
/// The label of a cache that only programs with the label `cache` accept, and whose bytes are a
/// `content`.
[[nodiscard]] stored_type derived_label(const stored_type& cache, const stored_type& content);
/// A cache that each program discards.
[[nodiscard]] stored_value discarded_cache();
/// The label of the state in a cache of any program. Empty for another snapshot.
[[nodiscard]] std::optional<stored_type> state_in_cache(const stored_type& snapshot);
/// The label of the caches of an entity of `event_sourced`.
[[nodiscard]] stored_type cache_label(const state_codec& codec, std::uint32_t replay_version);
/// Whether the handlers of `own` have made this snapshot. Its enumerators may have other values.
[[nodiscard]] bool is_same_cache(const stored_type& snapshot, const stored_type& own);
[[nodiscard]] stored_type without_mark(const stored_type& type);

/// A snapshot that replaces its events must stay valid for all later programs.
[[nodiscard]] inline bool saves_caches(const snapshot_policy& policy) noexcept {
  return policy.events != 0 && !policy.deletes_events;
}

}  // namespace casty::detail
