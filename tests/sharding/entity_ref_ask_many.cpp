// `ask_all` and `ask_any` with entities, and with actors of other nodes.
#include "casty/sharding/entity_ref.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/ask_many.hpp"
#include "casty/simulation.hpp"
#include "support/scripted_actor.hpp"
#include "support/sharded_accounts.hpp"
#include "support/simulated_members.hpp"

namespace entity_ref_ask_many_test {

namespace scripted = support::scripted;
namespace simulation = casty::simulation;
using casty::duration;
using support::Deposit;
using support::GetBalance;
using State = support::shared_accounts;

void start_node(simulation::node& node, State& state) {
  const auto account = [&state](const std::string& id) {
    return support::account(id, state.journal);
  };
  state.accounts.insert_or_assign(
      node.number(), node.system().spawn(casty::behaviors::sharded(account), "accounts"));
  node.system().spawn(account("plain" + std::to_string(node.number())), "plain");
}

void ask_targets(simulation::cluster& c, State& state) {
  c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(90));
  auto& system = c[0].system();
  const auto& accounts = state.accounts.at(0);
  const auto remote = system.lookup<support::Account>("/user/plain", c[1].address()).get();
  const std::vector once{accounts["a"].exactly_once(), accounts["b"].exactly_once()};
  std::int64_t sum = 0;

  CHECK(system.ask_all<Deposit>(once, 5).get()[1].value() == 5);
  CHECK(system.ask_all<Deposit>({remote, remote}, 1).get()[1].value() == 2);
  system.spawn(scripted::asker()).tell(scripted::Run{[&](scripted::context& ctx) {
    const auto add = [&](const auto& all) { sum += all.value()[0].value() + (*all)[1].value(); };
    ctx.pipe_to_self(ctx.ask_all<GetBalance>({accounts["a"], accounts["c"]}), add);
    ctx.pipe_to_self(ctx.ask_all<GetBalance>(once), add);
    ctx.pipe_to_self(ctx.ask_all<GetBalance>({remote, remote}), add);
  }});
  c.eventually("all balances", [&] { return sum == 5 + 10 + 4; }, duration::seconds(10));

  const auto refused = system.ask_any<Deposit>({accounts["a"], accounts["b"]}, -1).wait();
  CHECK(std::string(refused.exception().what()).find("to entity 'a'") != std::string::npos);
}

TEST_CASE("sharding/entity_ref: ask_all and ask_any reach entities and remote actors") {
  simulation::options options = support::three_founders(1, 3);
  options.faults.kinds = {};
  (void)simulation::explore<State>(2, options, start_node, ask_targets);
}

}  // namespace entity_ref_ask_many_test
