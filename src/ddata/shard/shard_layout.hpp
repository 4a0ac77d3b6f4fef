/// @file
/// The number of data shards, as a shared journal stores it. With another number, structures would
/// be looked for in other shards. The stores of a replicated type check their number themselves.
#pragma once

#include "casty/core/task.hpp"
#include "ddata/shard/data_shard.hpp"

namespace casty::ddata {

/// The only event of the entity `entity_prefix`.
[[nodiscard]] stored_value layout_event(const shard_settings& settings,
                                        std::uint32_t running_shards);

/// Stores the number in an event `casty.data_layout`, or compares it with the stored one.
///
/// @param running_shards  Differs from `settings` if the configuration has replaced 100, the
///                        default of sharding. So the event for 100 has both numbers.
/// @returns  Whether the journal has the number now.
/// @throws   `casty::error` with bad_argument if they differ, or with the error of the journal.
[[nodiscard]] task<bool> check_layout(detail::cell* self, const shard_settings& settings,
                                      std::uint32_t running_shards, bool may_store);

}  // namespace casty::ddata
