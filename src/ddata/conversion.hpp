/// @file
/// Converts the archived shards of an object into checkpoints for any number of shards.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/services/data_objects.hpp"

namespace casty::ddata {

/// Ends all sessions, and puts each structure and key where the client looks for it. Empty shards
/// get a checkpoint, too, because their fencing tokens must pass all archived ones.
///
/// @param rename  For the subscribers of topics. Empty: they keep their names.
/// @returns  One entity for each shard. The order of `shards` has no effect.
/// @throws   `casty::error` with corrupt or unknown_type.
/// @cost     Memory for two copies of the object, and for an index of its structures.
[[nodiscard]] cluster::converted_data convert_shards(
    const std::vector<cluster::archived_shard>& shards, const std::string& entity_prefix,
    std::uint32_t num_shards, const cluster::entity_renamer& rename = {});

}  // namespace casty::ddata
