// Checks that the headers of casty never call functions in the namespace of a user by accident.
// `greedy_names.hpp` declares a deleted function for each name that casty calls, in the same
// namespace as the types below. The program compiles only if none of them is selected.
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <iomanip>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/receptionist.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/simulation.hpp"
#include "casty/testkit/behavior_kit.hpp"
#include "casty/testkit/probe.hpp"
#include "casty/testkit/seeds.hpp"

namespace user {

#include "greedy_names.hpp"

struct Amount {
  std::int64_t cents = 0;
  friend bool operator==(const Amount&, const Amount&) = default;
};
enum class Kind { cash, card };
struct Deposit {
  Amount amount;
  Kind kind = Kind::cash;
  std::vector<Amount> parts = {};
  std::optional<Amount> fee = {};
};
struct GetBalance {
  casty::reply_to<Amount> reply_to;
};
struct Tick {};
struct Account : casty::protocol<Deposit, GetBalance, Tick, casty::terminated> {};
struct Deposited {
  Amount amount;
  std::vector<Amount> parts = {};
};
struct Events : casty::protocol<Deposited> {};
struct Store : casty::protocol<Deposit, GetBalance> {};
struct Balance {
  Amount amount;
};
struct Texts : casty::protocol<std::string, Kind> {};
struct Failure : std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace user

namespace program {

namespace behaviors = casty::behaviors;
namespace routing = casty::routing;
using namespace std::chrono_literals;
using user::Account;
using user::Amount;
using user::Balance;
using user::Deposit;
using user::GetBalance;
using user::Tick;

casty::behavior<Account> account(Amount balance) {
  return behaviors::receive<Account>(
      [=](casty::actor_context<Account>& ctx, const Deposit& m) {
        ctx.timers().once("once", Tick{}, 1s);
        ctx.timers().every("every", Tick{}, 1s);
        ctx.set_receive_timeout(1s, Tick{});
        ctx.schedule("later", ctx.self(), Tick{}, 1s);
        return program::account({balance.cents + m.amount.cents});
      },
      [=](const GetBalance& m) {
        m.reply_to.tell(balance);
        return behaviors::same;
      },
      behaviors::otherwise([] { return behaviors::unhandled; }));
}

casty::behavior<Account> customer(casty::actor_ref<Account> bank) {
  return behaviors::with_state<Account>(
      Balance{},
      [=](casty::actor_context<Account>& ctx, Balance& balance,
          Deposit m) -> casty::task<casty::behavior<Account>> {
        balance.amount = co_await ctx.ask<GetBalance>(bank);
        const auto outcome = co_await ctx.ask<GetBalance>(bank).outcome();
        bank.tell(std::move(m));
        bank.tell<Deposit>(outcome ? *outcome : Amount{});
        co_return behaviors::same;
      },
      [=](casty::actor_context<Account>& ctx, Balance&, const GetBalance& m) {
        ctx.pipe_to_self(ctx.ask<GetBalance>(bank),
                         [](casty::result<Amount> amount) { return Deposit{amount.value()}; });
        ctx.watch_with(bank, Tick{});
        ctx.watch(ctx.spawn(program::account({})));
        m.reply_to.tell({});
        return behaviors::same;
      },
      [](Balance&, Tick) { return behaviors::stopped; },
      [](const Balance&, const casty::terminated&) { return behaviors::same; });
}

casty::behavior<user::Store> store(casty::journal journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "store",
      .journal = std::move(journal),
      .initial_state = Balance{},
      .on_event = casty::on_event<user::Events>([](Balance balance, const user::Deposited& e) {
        return Balance{{balance.amount.cents + e.amount.cents}};
      }),
      .on_command = casty::on_command<user::Store>(
          [](const Balance&, const Deposit& m) {
            return behaviors::persisted(user::Deposited{m.amount, m.parts});
          },
          [](const Balance& balance, const GetBalance& m) {
            m.reply_to.tell(balance.amount);
            return behaviors::same;
          })});
}

void project(casty::actor_system& system, const casty::journal& journal) {
  system.spawn(behaviors::project(casty::projection{
      .journal = journal,
      .offset = [] { return std::uint64_t{0}; },
      .on_event = casty::on_positioned_event<user::Events>(
          [](const casty::event_position&, const user::Deposited&) {}),
  }));
}

void run(casty::actor_system& system) {
  const casty::one_for_one_strategy strategy{
      .decider = casty::decide([](const user::Failure&) { return casty::directive::restart; })};
  const auto bank = system.spawn(behaviors::supervise(program::account({}), strategy));
  const auto first = system.spawn(program::customer(bank));
  system.tick("tick", first, Tick{}, 1s);
  system.schedule("tick", first, Tick{}, 1s);
  (void)system.ask<GetBalance>(first).get();
  system.ask(first, [](auto reply) { return GetBalance{reply}; }).then([](auto) {});

  const casty::service_key<Account> key("bank");
  const casty::receptionist desk(system);
  desk.register_service(key, bank);
  (void)desk.find(key).get().size();
  system.spawn(behaviors::group(key)).tell(Tick{});
  system.spawn(behaviors::pool(2, [](unsigned) { return program::account({}); },
                               {.broadcast = routing::broadcast<Tick>}));
}

void test(casty::testkit::test_system& system) {
  casty::testkit::probe<Amount> probe(system);
  probe.expect(Amount{1});
  (void)probe.expect<Amount>();
  casty::testkit::probe<user::Texts> texts(system);
  texts.expect(std::string("text"));
  texts.expect(user::Kind::card);
  casty::testkit::behavior_kit kit(system, program::account({}));
  kit.run(Deposit{}).run<Deposit>(Amount{1});
  (void)kit.ask<GetBalance>();
  casty::testkit::for_each_seed(2, [](casty::testkit::test_system&) {});
}

void connect(casty::clustered_actor_system& node) {
  node.spawn(program::store(casty::in_memory_journal()), "store");
  node.lookup<user::Store>("/user/store", node.address()).get().tell(Deposit{});
}

}  // namespace program
