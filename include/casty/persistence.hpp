/// @file
/// Includes the API for event-sourced actors. Not part of `casty/actor.hpp`, because serialization
/// takes long to compile.
#pragma once

#include "casty/wire/detail/requirements.hpp"

#ifdef CASTY_REQUIREMENTS_MET

#include "casty/actor.hpp"                       // IWYU pragma: export
#include "casty/persistence/effect.hpp"          // IWYU pragma: export
#include "casty/persistence/entity.hpp"          // IWYU pragma: export
#include "casty/persistence/event_sourcing.hpp"  // IWYU pragma: export
#include "casty/persistence/events.hpp"          // IWYU pragma: export
#include "casty/persistence/journal.hpp"         // IWYU pragma: export
#include "casty/persistence/projection.hpp"      // IWYU pragma: export
#include "casty/persistence/sqlite_journal.hpp"  // IWYU pragma: export

#endif
