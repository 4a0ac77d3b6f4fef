// expect: casty needs g++ 12 or later, or clang 19 or later
// flags: -w -U__GNUC__ -D__GNUC__=11 -U__clang_major__ -D__clang_major__=18
#ifdef CASTY_CONTROL
#define CASTY_ANY_COMPILER
#include "casty/meta/requirements.hpp"
#else
#include "casty/actor.hpp"
#include "casty/ddata.hpp"
#include "casty/observe.hpp"
#endif
