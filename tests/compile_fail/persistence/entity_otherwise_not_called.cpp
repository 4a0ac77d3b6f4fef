// expect: otherwise_is_never_called*Both*casty::behaviors::entity: an otherwise that takes
// lines: g++ 17 clang 25
// flags: -Werror=deprecated-declarations
#include "casty/actor.hpp"

#include "../support/short_entity.hpp"

// Release 0.5 accepts both handlers, so the warning must be the only error.
#ifdef CASTY_CONTROL
const auto named = behaviors::otherwise([](context<Both>&) {});
const auto generic = behaviors::otherwise<Both>([](auto& ctx) { ctx.persist(Added{}); });
#else
const auto named = behaviors::otherwise([](casty::actor_context<Both>&) {});
const auto generic = behaviors::otherwise([](auto& ctx) { ctx.unstash_all(); });
#endif

const auto first = behaviors::entity(0L, events, casty::on_command<Both>(get, named));
const auto second = behaviors::entity(0L, events, casty::on_command<Both>(get, generic));
