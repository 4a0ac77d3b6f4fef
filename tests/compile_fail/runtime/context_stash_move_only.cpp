// expect: casty::stash: the message cannot be copied
// expect-note: stash_cannot_copy<Upload>
#include <memory>
#include <utility>

#include "casty/actor.hpp"

struct Upload {
  std::unique_ptr<int> data;
};

#ifdef CASTY_CONTROL
void put_off(casty::actor_context<Upload>& ctx, Upload m) { ctx.stash(std::move(m)); }
#else
void put_off(casty::actor_context<Upload>& ctx, Upload m) { ctx.stash(m); }
#endif
