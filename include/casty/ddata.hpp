/// @file
/// Distributed data: counters, maps, sets, queues, topics, locks, semaphores and barriers that all
/// nodes of a cluster share. Link with casty-ddata.
///
/// Includes cereal.
#pragma once

#if __cplusplus < 202002L
#error "casty needs C++20: compile with -std=c++20"
#else

#include "casty/cluster.hpp"            // IWYU pragma: export
#include "casty/ddata/distributed.hpp"  // IWYU pragma: export

#endif
