// expect: casty needs cereal 1.3.2 or later
// flags: -DCEREAL_VERSION_HPP_ -DCEREAL_VERSION=10301
#ifndef CASTY_CONTROL
#include "casty/wire/members.hpp"
#endif
