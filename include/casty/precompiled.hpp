/// @file
/// The headers of a service, prepared for a precompiled header: clusters, entities and HTTP.
///
/// Include this file from a header of your own, and precompile that header.
#pragma once

// This must come before any other header that includes the codec.
#include "casty/wire/detail/precompiled_maker.hpp"
// The headers of a service:
#include "casty/cluster.hpp"      // IWYU pragma: export
#include "casty/http.hpp"         // IWYU pragma: export
#include "casty/persistence.hpp"  // IWYU pragma: export

namespace casty::detail {

// Each hosted type needs these schemas. The assertions make the compiler compute them here, once.
static_assert(is_sendable<shard_control>);
static_assert(wire::fingerprint_of<shard_flush> != wire::fingerprint_of<shard_flushed>);
static_assert(wire::fingerprint_of<shard_call> != 0);

}  // namespace casty::detail
