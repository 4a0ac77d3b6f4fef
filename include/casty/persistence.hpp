/// @file
/// Includes the API for event-sourced actors. Not part of `casty/actor.hpp`, because serialization
/// takes long to compile.
#pragma once

#if __cplusplus < 202002L
#error "casty needs C++20: compile with -std=c++20"
#else

#include "casty/actor.hpp"                       // IWYU pragma: export
#include "casty/persistence/effect.hpp"          // IWYU pragma: export
#include "casty/persistence/event_sourcing.hpp"  // IWYU pragma: export
#include "casty/persistence/events.hpp"          // IWYU pragma: export
#include "casty/persistence/journal.hpp"         // IWYU pragma: export
#include "casty/persistence/projection.hpp"      // IWYU pragma: export
#include "casty/persistence/sqlite_journal.hpp"  // IWYU pragma: export

#endif
