// The placement of shards: pinned to the nodes that have their journals, or chosen by a strategy.
#include "casty/sharding/sharded.hpp"

#include <chrono>
#include <cstdint>
#include <future>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence/sqlite_journal.hpp"
#include "casty/simulation.hpp"
#include "support/admin_request.hpp"
#include "support/folder.hpp"
#include "support/loopback_members.hpp"
#include "support/sharded_accounts.hpp"
#include "support/simulated_members.hpp"

namespace {

namespace simulation = casty::simulation;
using casty::duration;
using support::Deposit;

auto accounts_in(const casty::journal& journal, const std::vector<std::string>& addresses) {
  return casty::behaviors::sharded(
      [journal](const std::string& id) { return support::account(id, journal); },
      {.num_shards = 10, .pinned_to = addresses});
}

struct State : support::shared_accounts {
  std::map<unsigned, casty::journal> journals;
  std::set<std::string> hosts;
  std::set<std::string> auditors;  // their kinds and nodes
};

// Alice is in shard 0, and therefore on node 1.
void spawn(simulation::node& node, State& state) {
  const auto own = state.journals.try_emplace(node.number(), casty::in_memory_journal()).first;
  const std::vector<std::string> addresses{simulation::address_of(1), simulation::address_of(2)};
  state.accounts.insert_or_assign(
      node.number(), node.system().spawn(accounts_in(own->second, addresses), "accounts"));
}

TEST_CASE("sharding/sharded: a pinned shard waits for its node, and keeps its events") {
  support::on_formed_clusters<State>(4, spawn, [](simulation::cluster& c, State& state) {
    const auto alice = state.accounts.at(0)["alice"];
    CHECK(c[0].system().ask<Deposit>(alice, 1).get() == 1);

    for (const bool is_killed : {true, false}) {
      is_killed ? c[1].kill() : c[1].stop();
      c.run_for(duration::seconds(20));
      auto balance = c[0].system().ask<support::GetBalance>(alice).within(duration::seconds(60));
      c.run_for(duration::seconds(5));
      CHECK(!balance.is_ready_within({}));
      CHECK(support::admin_request(c, 0, "status").find("pinned: node1:1") != std::string::npos);
      c[1].start();
      CHECK(balance.get() == 1);
    }
  });
}

struct Auditor : casty::protocol<support::GetBalance> {};

casty::behavior<Auditor> auditor(const std::string& name, State& state) {
  state.auditors.insert(name);
  return casty::behaviors::receive<Auditor>(casty::behaviors::ignore<support::GetBalance>);
}

TEST_CASE("sharding/sharded: entities and singletons run only on members with their role") {
  const auto program = [](simulation::node& node, State& state) {
    const auto chief = [&state, host = node.address()] {
      return auditor("chief on " + host, state);
    };
    const auto clerk = [&state, host = node.address()](const std::string& /*id*/) {
      return auditor("clerk on " + host, state);
    };
    (void)node.system().spawn(casty::behaviors::singleton(chief, "auditor"), "chief");
    const auto auditors = node.system().spawn(
        casty::behaviors::sharded(clerk, {.num_shards = 4, .role = "auditor"}), "auditors");
    for (unsigned each = 0; each < 20; ++each) {
      auditors[std::to_string(each)].tell(support::GetBalance{casty::ignored});
    }
  };
  simulation::options options = support::three_founders(1, 4);
  (void)simulation::run<State>(options, program, [&](simulation::cluster& c, State& state) {
    c.run_for(duration::seconds(10));
    c[3].stop();
    CHECK(state.auditors.empty());

    options.node.roles = {"auditor"};  // a later start reads the options again
    c[3].start();
    c.run_for(duration::seconds(15));

    const std::string host = simulation::address_of(3);
    CHECK(state.auditors == std::set{"chief on " + host, "clerk on " + host});
  });
}

TEST_CASE("sharding/sharded: a type with another protocol is refused") {
  const auto program = [](simulation::node& node, State& state) {
    if (node.number() != 0) {
      spawn(node, state);
    }
  };
  support::on_formed_clusters<State>(3, program, [](simulation::cluster& c, State& state) {
    const auto auditors = casty::behaviors::sharded(
        [&state](const std::string& id) { return auditor(id, state); },
        {.num_shards = 10, .pinned_to = {simulation::address_of(1), simulation::address_of(2)}});

    try {
      (void)c[0].system().spawn(auditors, "accounts");
      FAIL("it was accepted");
    } catch (const casty::error& refused) {
      CHECK(refused.code() == casty::errc::bad_argument);
      CHECK(std::string(refused.what()).find("Account") != std::string::npos);
      CHECK(std::string(refused.what()).find("Auditor") != std::string::npos);
    }
  });
}

TEST_CASE("sharding/sharded: spawn warns that pinned shards have no failover") {
  std::vector<std::string> types;
  simulation::options options = support::three_founders(1);
  options.node.log = casty::log_level::warning;
  options.node.log_to = [&](const casty::log_line& line) {
    if (line.level == casty::log_level::warning &&
        line.text.starts_with("pinned shards have no failover")) {
      types.emplace_back(line.fields.begin()->value.text());
    }
  };

  (void)simulation::run<State>(options, spawn, [](simulation::cluster& c, State& state) {
    (void)c[0].system().spawn(accounts_in(state.journal, {}), "movable");
    c.run_for(duration::seconds(1));
  });

  CHECK(types == std::vector<std::string>(3, "accounts"));
}

TEST_CASE("sharding/sharded: pinned entities find their SQLite files after all nodes restart") {
  const support::folder folder;
  const std::vector<std::string> addresses = support::free_addresses(2);
  for (int run = 1; run <= 2; ++run) {
    const auto nodes = support::form(addresses);
    (void)nodes[1]->spawn(accounts_in(casty::sqlite_journal(folder.file("1")), addresses),
                          "accounts");
    const auto accounts = nodes[0]->spawn(
        accounts_in(casty::sqlite_journal(folder.file("0")), addresses), "accounts");

    for (int id = 0; id < 10; ++id) {
      const auto account = accounts[std::to_string(id)];
      CHECK(nodes[0]->ask<Deposit>(account, 1).within(duration::seconds(30)).get() == run);
    }
  }
}

TEST_CASE("sharding/sharded: a SQLite journal refuses entities whose shards can move") {
  const support::folder folder;
  std::promise<void> logged;
  const std::future<void> log_line = logged.get_future();
  std::once_flag once;
  casty::cluster_options options = support::member_options(support::free_addresses(1), 0, 1);
  options.log = casty::log_level::warning;
  options.log_to = [&](const casty::log_line& line) {
    for (const casty::log_field& each : line.fields) {
      if (each.value.type() == casty::log_value::kind::text &&
          each.value.text().find("set sharding_options::pinned_to") != std::string::npos) {
        std::call_once(once, [&] { logged.set_value(); });
      }
    }
  };
  casty::clustered_actor_system node(options);
  const auto accounts =
      node.spawn(accounts_in(casty::sqlite_journal(folder.file("0")), {}), "accounts");

  CHECK(!node.ask<Deposit>(accounts["alice"], 1).within(duration::seconds(1)).wait().has_value());
  CHECK(log_line.wait_for(std::chrono::seconds(30)) == std::future_status::ready);
}

TEST_CASE("sharding/sharded: entities run on the member that the strategy chooses") {
  const auto program = [](simulation::node& node, State& state) {
    const auto account = [&state, address = std::string(node.address())](const std::string& id) {
      state.hosts.insert(address);
      return support::account(id, state.journal);
    };
    const auto youngest = [](const std::vector<casty::cluster_member>& members,
                             const std::vector<std::uint64_t>& owners) {
      return std::vector<std::uint64_t>(owners.size(), members.back().id);
    };
    const auto entities =
        casty::behaviors::sharded(account, {.num_shards = 10, .strategy = youngest});
    state.accounts.insert_or_assign(node.number(), node.system().spawn(entities, "accounts"));
  };
  support::on_formed_clusters<State>(3, program, [](simulation::cluster& c, State& state) {
    for (int id = 0; id < 20; ++id) {
      CHECK(c[0].system().ask<Deposit>(state.accounts.at(0)[std::to_string(id)], 1).get() == 1);
    }

    CHECK(state.hosts == std::set{c[0].system().members().back().address});
  });
}

// Only node 0 has the type at first, so it owns all shards. Then node 1 starts the type, too, and
// the leader waits for a second before it requests moves.
template <class Scenario>
void before_moves_to_node_1(const casty::sharding_options& options, const Scenario& scenario) {
  const auto no_program = [](simulation::node&, State&) {};
  support::on_formed_clusters<State>(3, no_program, [&](simulation::cluster& c, State& state) {
    const auto account = [&state](const std::string& id) {
      return support::account(id, state.journal);
    };
    (void)c[0].system().spawn(casty::behaviors::sharded(account, options), "accounts");
    c.run_for(duration::seconds(2));
    (void)c[1].system().spawn(casty::behaviors::sharded(account, options), "accounts");
    c.run_for(duration::milliseconds(500));
    scenario(c);
  });
}

void check_status(simulation::cluster& c, const std::string& part) {
  const std::string status = support::admin_request(c, 0, "status");
  CHECK_MESSAGE(status.find(part) != std::string::npos, part, " is not in ", status);
}

TEST_CASE("sharding/sharded: the status shows owners, and moves with the reason rebalancing") {
  before_moves_to_node_1({.num_shards = 4}, [](simulation::cluster& c) {
    check_status(c,
                 R"("node0:1","shards":4,"shard_numbers":"0-3","moving":2,"reason":"rebalancing")");
    check_status(c,
                 R"("moves":[{"shard":3,"from":"node0:1","to":"node1:1","reason":"rebalancing"},)"
                 R"({"shard":2,"from":"node0:1","to":"node1:1","reason":"rebalancing"}])");

    c.run_for(duration::seconds(2));

    check_status(c, R"("node0:1","shards":2,"shard_numbers":"0-1","moving":0)");
    check_status(c, R"("node1:1","shards":2,"shard_numbers":"2-3","moving":0)");
    check_status(c, R"("moves":[])");
  });
}

TEST_CASE("sharding/sharded: the status shows owners, and moves with the reason strategy") {
  const auto shard_4_on_node_1 = [](const std::vector<casty::cluster_member>& members,
                                    std::vector<std::uint64_t> owners) {
    for (const casty::cluster_member& each : members) {
      owners[4] = each.address == simulation::address_of(1) ? each.id : owners[4];
    }
    return owners;
  };
  before_moves_to_node_1(
      {.num_shards = 6, .strategy = shard_4_on_node_1}, [](simulation::cluster& c) {
        check_status(
            c, R"("moves":[{"shard":4,"from":"node0:1","to":"node1:1","reason":"strategy"}])");

        c.run_for(duration::seconds(2));

        check_status(c, R"("node0:1","shards":5,"shard_numbers":"0-3,5","moving":0)");
        check_status(c, R"("node1:1","shards":1,"shard_numbers":"4","moving":0)");
      });
}

}  // namespace
