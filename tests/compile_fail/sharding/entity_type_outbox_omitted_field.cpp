// expect: a field of the message is left out, and has no default
// lines: g++ 20 clang 25
// flags: -Werror=deprecated-declarations
#include "casty/cluster.hpp"

#include "../support/short_entity.hpp"

struct SaleEnded {
  bool is_sold;
  int seats = 0;
};
constexpr casty::entity_type<SaleEnded> shows("shows");

#ifdef CASTY_CONTROL
void handle(context<Put>& ctx) { ctx.outbox().tell<SaleEnded>(shows["a"], true); }
#else
void handle(context<Put>& ctx) { ctx.outbox().tell<SaleEnded>(shows["a"]); }
#endif
