/// @file
/// Distributed data: counters, maps, sets, queues, topics, locks, semaphores and barriers that all
/// nodes of a cluster share. Link with casty-ddata.
///
/// Includes cereal.
#pragma once

#include "casty/wire/detail/requirements.hpp"

#ifdef CASTY_REQUIREMENTS_MET

#include "casty/cluster.hpp"            // IWYU pragma: export
#include "casty/ddata/distributed.hpp"  // IWYU pragma: export

#endif
