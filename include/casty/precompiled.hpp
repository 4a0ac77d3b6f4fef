/// @file
/// The headers of a service, prepared for a precompiled header: clusters, entities and HTTP.
///
/// Include this file from a header of your own, and precompile that header.
#pragma once
// Before g++ 15, a precompiled header loses the pragmas that turn warnings off in casty's
// templates. A system header does not need these pragmas.
#if !defined(__clang__) && __GNUC__ < 15
#pragma GCC system_header
#endif

#include "casty/cluster.hpp"      // IWYU pragma: export
#include "casty/http.hpp"         // IWYU pragma: export
#include "casty/persistence.hpp"  // IWYU pragma: export

namespace casty::detail {

// Each hosted type needs these schemas. The assertions make the compiler compute them here, once.
static_assert(is_sendable<shard_control>);
static_assert(wire::fingerprint_of<shard_flush> != wire::fingerprint_of<shard_flushed>);
static_assert(wire::fingerprint_of<shard_call> != 0);

}  // namespace casty::detail
