/// @file
/// The steps of `casty cluster drop`. Decision 125 explains their order.
#pragma once

#include "archive/part_client.hpp"
#include "cluster/services/transfers.hpp"

namespace casty::archive {

/// Deletes the copies of a dormant type on all members. It can be repeated after any failure.
///
/// @returns  Only notes.
/// @throws   `casty::error`.
[[nodiscard]] task<archive_summary> drop_type(part_client* client, cluster::transfer_order order);

}  // namespace casty::archive
