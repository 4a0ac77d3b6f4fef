/// @file
/// Includes the actor API and sources: typed streams with backpressure, also between nodes.
#pragma once

#include "casty/wire/detail/requirements.hpp"

#ifdef CASTY_REQUIREMENTS_MET

#include "casty/actor.hpp"           // IWYU pragma: export
#include "casty/sources/reader.hpp"  // IWYU pragma: export
#include "casty/sources/sink.hpp"    // IWYU pragma: export
#include "casty/sources/source.hpp"  // IWYU pragma: export

#endif
