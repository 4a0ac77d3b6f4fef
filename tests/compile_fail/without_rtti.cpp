// expect: casty needs RTTI for serialization: compile this file without -fno-rtti
// flags: -fno-rtti
#include "casty/actor.hpp"

#ifndef CASTY_CONTROL
#include "casty/cluster.hpp"
#include "casty/ddata.hpp"
#include "casty/http.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "casty/sources.hpp"
#endif
