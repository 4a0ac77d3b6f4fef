/// @file
/// Includes the actor API and `clustered_actor_system`, for programs with several nodes.
#pragma once

#include "casty/wire/detail/requirements.hpp"

#ifdef CASTY_REQUIREMENTS_MET

#include "casty/actor.hpp"              // IWYU pragma: export
#include "casty/cluster/broadcast.hpp"  // IWYU pragma: export
#include "casty/cluster/client.hpp"     // IWYU pragma: export
#include "casty/cluster/members.hpp"    // IWYU pragma: export
#include "casty/cluster/system.hpp"     // IWYU pragma: export
#include "casty/persistence/calls.hpp"  // IWYU pragma: export
#include "casty/remote/events.hpp"      // IWYU pragma: export
// First in its folder, so that the errors of asks list few includes.
#include "casty/sharding/request_refs.hpp"  // IWYU pragma: export

#include "casty/sharding/client_types.hpp"  // IWYU pragma: export
#include "casty/sharding/hosting.hpp"   // IWYU pragma: export
#include "casty/sharding/sharded.hpp"   // IWYU pragma: export
#include "casty/sharding/watching.hpp"  // IWYU pragma: export

#endif
