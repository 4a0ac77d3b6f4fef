// expect: casty::protocol: a listed type is a protocol*combine protocols with casty::joined
// expect-note: protocol_holds_a_protocol<Payments>
#include "casty/core/joined.hpp"

struct Pay {};
struct Ship {};
struct Payments : casty::protocol<Pay> {};

#ifdef CASTY_CONTROL
struct Order : casty::joined<Payments, Ship> {};
#else
struct Order : casty::protocol<Payments, Ship> {};
#endif
