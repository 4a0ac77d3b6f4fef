// expect: casty needs C++20: compile with -std=c++20
// flags: -std=c++17
#ifndef CASTY_CONTROL
#include "casty/actor.hpp"
#include "casty/asio.hpp"
#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#endif
