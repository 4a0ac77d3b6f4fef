/// @file
/// Derives `journal_contents` from the names of entities, for files and simulated disks.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "persistence/streams/stream_store.hpp"

namespace casty::streams {

/// The names of the shards of distributed data begin with this text.
inline constexpr std::string_view data_shard_prefix = "casty.data/";
/// The names of wake lists begin with this text.
inline constexpr std::string_view wake_prefix = "casty.wake/";

/// Returns the next plain entity that has or had events, also one with claims.
using name_finder = std::function<std::optional<std::string>(const std::string& previous)>;

/// @cost  One search for each type with claims, and a few hundred more at most.
void add_plain_entities(journal_contents& contents, const name_finder& name_after);
void add_plain_entity(journal_contents& contents, std::string_view name);
/// @returns  `has_entities`.
bool add_replicated_entity(journal_contents::replicated_type& type, std::string_view name);

}  // namespace casty::streams
