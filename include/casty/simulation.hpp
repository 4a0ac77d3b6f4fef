/// @file
/// Includes the simulator: runs a whole cluster in one thread and virtual time, reproducible from a
/// seed.
#pragma once

#include "casty/wire/detail/requirements.hpp"

#ifdef CASTY_REQUIREMENTS_MET

#include "casty/simulation/cluster.hpp"
#include "casty/simulation/faults.hpp"
#include "casty/simulation/node.hpp"
#include "casty/simulation/run.hpp"

#endif
