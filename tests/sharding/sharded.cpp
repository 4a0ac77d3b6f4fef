#include "casty/sharding/sharded.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace sharded_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using support::on_formed_clusters;

struct Deposit {
  std::int64_t cents;
};
struct GetBalance {
  casty::reply_to<std::int64_t> reply_to;
};
struct WhereAreYou {
  casty::reply_to<std::string> reply_to;
};
struct Account : casty::protocol<Deposit, GetBalance, WhereAreYou> {};

struct State {
  std::map<unsigned, casty::sharded_ref<Account>> accounts;
};

casty::behavior<Account> account() {
  return behaviors::with_state<Account>(
      std::int64_t{0},
      [](std::int64_t& balance, const Deposit& m) {
        balance += m.cents;
        return behaviors::same;
      },
      [](const std::int64_t& balance, const GetBalance& m) {
        m.reply_to.tell(balance);
        return behaviors::same;
      },
      [](casty::actor_context<Account>& ctx, const WhereAreYou& m) {
        m.reply_to.tell(casty::node_of(ctx.system()).address());
        return behaviors::same;
      });
}

void spawn(simulation::node& node, State& state) {
  state.accounts.insert_or_assign(
      node.number(),
      node.system().spawn(behaviors::sharded([](const std::string&) { return account(); }),
                          "accounts"));
}

TEST_CASE("sharding/sharded: members with the role witness run no entities") {
  simulation::options witnesses = support::three_founders(1);
  witnesses.node.roles = {"witness"};
  (void)simulation::run<State>(witnesses, spawn, [](simulation::cluster& c, State& state) {
    c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(5));
    c.run_for(duration::seconds(5));

    auto balance = c[0].system().ask<GetBalance>(state.accounts.at(0)["alice"]);
    CHECK_FALSE(balance.wait().has_value());
  });
}

TEST_CASE("sharding/sharded: each node reaches the same entity") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    for (unsigned each = 0; each < 3; ++each) {
      state.accounts.at(each)["alice"].tell(Deposit{100});
    }
    c.run_for(duration::seconds(1));
    for (unsigned each = 0; each < 3; ++each) {
      CHECK(c[each].system().ask<GetBalance>(state.accounts.at(each)["alice"]).get() == 300);
    }
  });
}

TEST_CASE("sharding/sharded: an ask with a lambda reaches an entity, also in an envelope") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    const auto& accounts = state.accounts.at(0);
    auto& node = c[0].system();
    const auto request = [](auto reply) { return GetBalance{reply}; };
    const auto envelope = [](auto reply) { return casty::shard_envelope{"al", GetBalance{reply}}; };
    accounts["al"].tell(Deposit{150});

    CHECK(node.ask(accounts["al"], request).get() == 150);
    CHECK(node.ask(accounts["bob"], request).get() == 0);
    CHECK(node.ask(accounts, envelope).get() == 150);
    CHECK_THROWS_WITH(node.ask(accounts["al"].exactly_once(), request).get(),
                      doctest::Contains("not_event_sourced"));
  });
}

TEST_CASE("sharding/sharded: the error of an ask with an envelope names its entity") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    auto asked = c[0].system().ask(state.accounts.at(0), [](auto /*reply*/) {
      return casty::shard_envelope{"alice", GetBalance{casty::ignored}};
    });

    CHECK_THROWS_WITH(asked.get(), doctest::Contains("alice"));
  });
}

TEST_CASE("sharding/sharded: schedule and tick send to an entity, until they are cancelled") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    const auto alice = state.accounts.at(0)["alice"];
    auto& node = c[0].system();
    REQUIRE(node.ask<GetBalance>(alice).get() == 0);

    node.schedule("once", alice, Deposit{100}, duration::seconds(3));
    node.schedule("never", alice, Deposit{1000}, duration::seconds(3));
    node.tick("interest", alice, Deposit{1}, duration::seconds(2));
    node.cancel_schedule("never");
    CHECK(node.ask<GetBalance>(alice).get() == 0);
    c.run_for(duration::seconds(5));
    node.cancel_schedule("interest");
    c.run_for(duration::seconds(5));

    CHECK(node.ask<GetBalance>(alice).get() == 102);
  });
}

TEST_CASE("sharding/sharded: an actor schedules for an entity, and asks it with a lambda") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    const auto alice = state.accounts.at(0)["alice"];
    const auto teller = c[0].system().spawn(behaviors::receive<GetBalance>(
        [alice](casty::actor_context<GetBalance>& ctx,
                GetBalance m) -> casty::task<casty::behavior<GetBalance>> {
          ctx.schedule("pay", alice, Deposit{5}, duration::seconds(1));
          co_await ctx.sleep(duration::seconds(2));
          auto asked = ctx.ask(alice, [](auto reply) { return GetBalance{reply}; });
          const std::int64_t balance = co_await asked;
          m.reply_to.tell(balance);
          co_return behaviors::same;
        }));

    CHECK(c[0].system().ask<GetBalance>(teller).get() == 5);
  });
}

TEST_CASE("sharding/sharded: entities run on all members") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    std::set<std::string> places;
    for (unsigned each = 0; each < 50; ++each) {
      places.insert(
          c[0].system().ask<WhereAreYou>(state.accounts.at(0)[std::to_string(each)]).get());
    }
    CHECK(places == std::set<std::string>{"node0:1", "node1:1", "node2:1"});
  });
}

struct Pay {
  casty::entity_ref<Account> account;
  std::int64_t cents;
};

TEST_CASE("sharding/sharded: messages to other nodes can contain the ref of an entity") {
  const auto program = [](simulation::node& node, State& state) {
    spawn(node, state);
    node.system().spawn(behaviors::receive<Pay>([](const Pay& m) {
                          m.account.tell(Deposit{m.cents});
                          return behaviors::same;
                        }),
                        "cashier");
  };
  on_formed_clusters<State>(3, program, [](simulation::cluster& c, State& state) {
    const auto cashier = c[0].system().lookup<Pay>("/user/cashier", c[1].address()).get();
    const casty::entity_ref<Account> alice = state.accounts.at(0)["alice"];
    cashier.tell(Pay{alice, 70});
    c.run_for(duration::seconds(1));
    CHECK(c[0].system().ask<GetBalance>(alice).get() == 70);
  });
}

struct Cousin;
struct Greet {
  std::string other;
};
struct Greeting {
  casty::entity_ref<Cousin> from;
};
struct GetFriend {
  casty::reply_to<std::string> reply_to;
};
struct Cousin : casty::protocol<Greet, Greeting, GetFriend> {};

casty::behavior<Cousin> cousin(const std::string& id, const casty::sharded_ref<Cousin>& cousins) {
  return behaviors::with_state<Cousin>(
      std::string(),
      [id, cousins](const std::string&, const Greet& m) {
        cousins[m.other].tell(Greeting{cousins[id]});
        return behaviors::same;
      },
      [](std::string& friend_id, const Greeting& m) {
        friend_id = m.from.id();
        return behaviors::same;
      },
      [](const std::string& friend_id, const GetFriend& m) {
        m.reply_to.tell(friend_id);
        return behaviors::same;
      });
}

TEST_CASE("sharding/sharded: entities reach each other, and pass on their own ref") {
  using cousins = std::map<unsigned, casty::sharded_ref<Cousin>>;
  on_formed_clusters<cousins>(
      3,
      [](simulation::node& node, cousins& state) {
        state.insert_or_assign(node.number(),
                               node.system().spawn(behaviors::sharded(cousin), "cousins"));
      },
      [](simulation::cluster& c, cousins& state) {
        for (unsigned each = 0; each < 10; ++each) {
          state.at(0)[std::to_string(each)].tell(Greet{std::to_string(each + 1)});
        }
        c.run_for(duration::seconds(1));
        for (unsigned each = 0; each < 10; ++each) {
          const auto next = state.at(1)[std::to_string(each + 1)];
          CHECK(c[1].system().ask<GetFriend>(next).get() == std::to_string(each));
        }
      });
}

TEST_CASE("sharding/sharded: an envelope names the entity") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    state.accounts.at(0).tell(casty::shard_envelope{"bob", Deposit{200}});
    state.accounts.at(0)["bob"].tell<Deposit>(50);
    CHECK(c[0].system().ask<GetBalance>(state.accounts.at(0)["bob"]).get() == 250);
  });
}

TEST_CASE("sharding/sharded: the shard of an entity never changes") {
  using casty::detail::shard_number;
  CHECK(shard_number("alice", 100) == 70);
  CHECK(shard_number("bob", 100) == 20);
  CHECK(shard_number("queue:emails", 256) == 140);
  CHECK(shard_number("queue:reports", 256) == 63);
  CHECK(shard_number("", 10) == 3);
  CHECK(shard_number({}, 10) == 3);
  CHECK(shard_number("users:alice", 50) == 16);
}

TEST_CASE("sharding/sharded: a type with another number of shards is refused") {
  on_formed_clusters<State>(
      3,
      [](simulation::node& node, State& state) {
        if (node.number() != 0) {
          spawn(node, state);
        }
      },
      [](simulation::cluster& c, State&) {
        try {
          (void)c[0].system().spawn(
              behaviors::sharded([](const std::string&) { return account(); }, {.num_shards = 50}),
              "accounts");
          FAIL("it was accepted");
        } catch (const casty::error& refused) {
          CHECK(refused.code() == casty::errc::bad_argument);
          CHECK(std::string(refused.what()).find("100 shards") != std::string::npos);
          CHECK(std::string(refused.what()).find("50 shards") != std::string::npos);
        }
      });
}

TEST_CASE("sharding/sharded: invalid options are refused") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    const auto refused = [&](std::uint32_t num_shards, const std::string& name) {
      CHECK_THROWS_AS(
          (void)c[0].system().spawn(behaviors::sharded([](const std::string&) { return account(); },
                                                       {.num_shards = num_shards}),
                                    name),
          casty::error);
    };
    refused(0, "zero");
    refused(4097, "many");
    refused(1, "");
    refused(100, "accounts");
    CHECK_THROWS_AS((void)state.accounts.at(0)[std::string(1025, 'x')], casty::error);
  });
}

struct Tick {
  casty::reply_to<std::string> reply_to;
};
struct SingletonState {
  std::map<unsigned, casty::actor_ref<Tick>> clocks;
  std::multiset<std::string> running;
};

TEST_CASE("sharding/sharded: a singleton runs once, and again after its member was removed") {
  const auto spawn_clock = [](simulation::node& node, SingletonState& state) {
    const auto clock = [&state, address = node.address()] {
      return behaviors::setup<Tick>([&state, address](casty::actor_context<Tick>&) {
        state.running.insert(address);
        return behaviors::receive<Tick>([address](const Tick& m) {
          m.reply_to.tell(address);
          return behaviors::same;
        });
      });
    };
    state.clocks.insert_or_assign(node.number(),
                                  node.system().spawn(behaviors::singleton(clock), "clock"));
  };
  on_formed_clusters<SingletonState>(
      3, spawn_clock, [](simulation::cluster& c, SingletonState& state) {
        CHECK(state.running.size() == 1);  // it has started without a message
        const std::string first = *state.running.begin();
        const unsigned owner = first[4] - '0';
        for (unsigned each = 0; each < 3; ++each) {
          CHECK(c[each].system().ask<Tick>(state.clocks.at(each)).get() == first);
        }
        c[owner].cut_power();
        c.eventually(
            "it runs elsewhere", [&] { return state.running.size() == 2; }, duration::seconds(10));
        const unsigned other = (owner + 1) % 3;
        CHECK(c[other].system().ask<Tick>(state.clocks.at(other)).get() != first);
      });
}

struct ClockState {
  std::vector<std::string> ticks;  // the address of each tick, without repetitions
};
struct Beat {};

TEST_CASE("sharding/sharded: a singleton that is cut off stops before another one starts") {
  const auto program = [](simulation::node& node, ClockState& state) {
    const auto clock = [&state, address = node.address()] {
      return behaviors::setup<Beat>([&state, address](casty::actor_context<Beat>& ctx) {
        ctx.timers().every("beat", Beat{}, duration::milliseconds(10));
        return behaviors::receive<Beat>([&state, address](Beat) {
          if (state.ticks.empty() || state.ticks.back() != address) {
            state.ticks.push_back(address);
          }
          return behaviors::same;
        });
      });
    };
    (void)node.system().spawn(behaviors::singleton(clock), "clock");
  };
  on_formed_clusters<ClockState>(3, program, [](simulation::cluster& c, ClockState& state) {
    REQUIRE(state.ticks.size() == 1);
    c.partition({static_cast<unsigned>(state.ticks[0][4] - '0')});
    c.run_for(duration::seconds(12));
    CHECK(state.ticks.size() == 2);
  });
}

TEST_CASE("sharding/sharded: only entities can be passivated") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State&) {
    const auto alone = c[0].system().spawn(behaviors::receive<WhereAreYou>(
        [](casty::actor_context<WhereAreYou>& ctx, const WhereAreYou& m) {
          try {
            casty::passivate(ctx);
          } catch (const casty::error& refused) {
            m.reply_to.tell(refused.what());
          }
          return behaviors::same;
        }));
    CHECK(c[0].system().ask<WhereAreYou>(alone).get().find("only an entity") != std::string::npos);
  });
}

}  // namespace sharded_test
