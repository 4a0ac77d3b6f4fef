// expect: a protocol within protocol<> counts as one message; use casty::joined
// lines: g++ 20 clang 25
// flags: -Werror=deprecated-declarations
#include "casty/core/joined.hpp"

struct Pay {};
struct Ship {};
struct Payments : casty::protocol<Pay> {};

#ifdef CASTY_CONTROL
struct Order : casty::joined<Payments, Ship> {};
#else
struct Order : casty::protocol<Payments, Ship> {};
#endif
