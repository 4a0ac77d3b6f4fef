/// @file
/// Everything for observing a program: the observer, metrics and traces. Link `casty-observe`.
#pragma once

#include "casty/meta/requirements.hpp"

#ifdef CASTY_REQUIREMENTS_MET

#include "casty/observe/observer.hpp"
#include "casty/runtime/metrics.hpp"
#include "casty/runtime/trace.hpp"

#endif
