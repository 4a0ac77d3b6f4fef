/// @file
/// Includes the actor API of casty, except the test kit.
#pragma once

#include "casty/meta/requirements.hpp"

#ifdef CASTY_REQUIREMENTS_MET

// These headers come first, in this order: errors in them then have a short chain of includes.
#include "casty/core/detail/warning.hpp"   // IWYU pragma: keep
#include "casty/core/detail/envelope.hpp"  // IWYU pragma: keep
#include "casty/core/field_numbers.hpp"    // IWYU pragma: keep
#include "casty/core/handler_errors.hpp"   // IWYU pragma: export
#include "casty/core/protocol.hpp"         // IWYU pragma: export
#include "casty/core/ref.hpp"              // IWYU pragma: export
#include "casty/core/request.hpp"          // IWYU pragma: export

#include "casty/core/behaviors.hpp"   // IWYU pragma: export
#include "casty/core/done.hpp"        // IWYU pragma: export
#include "casty/core/error.hpp"       // IWYU pragma: export
#include "casty/core/reply_to.hpp"    // IWYU pragma: export
#include "casty/core/result.hpp"      // IWYU pragma: export
#include "casty/core/task.hpp"        // IWYU pragma: export
#include "casty/core/terminated.hpp"  // IWYU pragma: export
#include "casty/core/version.hpp"     // IWYU pragma: export
#include "casty/runtime/context.hpp"  // IWYU pragma: export
#include "casty/runtime/events.hpp"   // IWYU pragma: export
#include "casty/runtime/log.hpp"      // IWYU pragma: export
#include "casty/runtime/system.hpp"   // IWYU pragma: export

#endif
