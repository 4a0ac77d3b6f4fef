/// @file
/// The number of data shards, as a shared journal stores it. With another number, structures would
/// be looked for in other shards. The stores of a replicated type check their number themselves.
#pragma once

#include "casty/core/task.hpp"
#include "ddata/data_shard.hpp"

namespace casty::ddata {

/// Stores the number in an event `casty.data_layout`, or compares it with the stored one.
///
/// @throws  `casty::error` with bad_argument if they differ, or with the error of the journal.
[[nodiscard]] task<void> check_layout(detail::cell* self, const shard_settings& settings);

}  // namespace casty::ddata
