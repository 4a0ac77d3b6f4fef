// expect: casty needs Boost 1.81 or later
// flags: -DBOOST_VERSION_HPP -DBOOST_VERSION=108000
#ifndef CASTY_CONTROL
#include "casty/actor.hpp"
#include "casty/cluster.hpp"
#endif
