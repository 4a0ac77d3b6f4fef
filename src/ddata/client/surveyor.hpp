/// @file
/// The surveyor: the actor that asks all data shards for their structures, for operators and for
/// `distributed_data::structures`.
///
/// It also starts the shards of its node that have had no request, so that they have metrics and
/// remove their expired entries.
#pragma once

#include "ddata/client/client.hpp"

namespace casty::ddata {

/// Spawns the surveyor, and connects the port with it.
void spawn_surveyor(actor_system& system, const client_settings& settings);

}  // namespace casty::ddata
