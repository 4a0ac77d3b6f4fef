// expect: casty::ask: the lambda does not name the entity
// expect-note: lambda_makes_no_shard_envelope<Get>
#include "casty/sharding/entity_ref.hpp"

struct Get {
  casty::reply_to<int> reply_to;
};

int get(casty::actor_system& node, const casty::sharded_ref<Get>& counters) {
#ifdef CASTY_CONTROL
  const auto make = [](auto reply) { return casty::shard_envelope{"views", Get{reply}}; };
#else
  const auto make = [](auto reply) { return Get{reply}; };
#endif
  return node.ask(counters, make).get();
}
