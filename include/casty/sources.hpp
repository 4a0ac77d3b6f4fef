/// @file
/// Includes the actor API and sources: typed streams with backpressure, also between nodes.
#pragma once

#if __cplusplus < 202002L
#error "casty needs C++20: compile with -std=c++20"
#else

#include "casty/actor.hpp"           // IWYU pragma: export
#include "casty/sources/reader.hpp"  // IWYU pragma: export
#include "casty/sources/sink.hpp"    // IWYU pragma: export
#include "casty/sources/source.hpp"  // IWYU pragma: export

#endif
