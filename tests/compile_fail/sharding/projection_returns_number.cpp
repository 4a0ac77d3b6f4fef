// expect: casty::project: a handler of a projection returns a value
// expect-note: projection_handler_must_return_nothing<Deposited, int>
#include "casty/sharding/projection.hpp"

struct Deposit {};
struct Deposited {};

void project_totals(const casty::sharded_ref<Deposit>& accounts) {
#ifdef CASTY_CONTROL
  const auto add = [](const Deposited&) {};
#else
  const auto add = [](const Deposited&) { return 1; };
#endif
  accounts.project("totals", [add](std::uint32_t) {
    return casty::shard_projection{.on_event = casty::on_positioned_event<Deposited>(add)};
  });
}
