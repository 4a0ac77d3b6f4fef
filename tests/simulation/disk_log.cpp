// `data_dir` of simulated nodes.
#include <cstdint>
#include <map>
#include <string>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/sharded_accounts.hpp"
#include "support/simulated_members.hpp"

namespace simulated_data_dir_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using support::Account;
using support::Deposit;
using support::GetBalance;

void no_actors(simulation::node& /*node*/) {}

simulation::options with_data_dir(std::uint64_t seed = 1) {
  simulation::options options = support::three_founders(seed);
  options.node.data_dir = "data";
  return options;
}

void form(simulation::cluster& c) {
  c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(30));
  c.run_for(duration::seconds(2));
}

// A new cluster needs all three founders, and a stored one only a majority.
bool two_nodes_continue(simulation::options options, bool wipes_disks) {
  bool is_continued = false;
  options.length = {};
  (void)simulation::run(options, no_actors, [&](simulation::cluster& c) {
    form(c);
    for (unsigned each = 0; each < 3; ++each) {
      c[each].cut_power();
      if (wipes_disks) {
        c[each].wipe_disk();
      }
    }
    c[0].start();
    c[1].start();
    is_continued = c.run_until([&] { return support::is_whole(c); }, duration::seconds(20));
  });
  return is_continued;
}

TEST_CASE("simulation/disk_log: the cluster survives a crash of all nodes only with their logs") {
  CHECK(two_nodes_continue(with_data_dir(), false));
  CHECK(!two_nodes_continue(with_data_dir(), true));
  CHECK(!two_nodes_continue(support::three_founders(1), false));
}

TEST_CASE("simulation/disk_log: no cluster forms until the disks accept writes") {
  (void)simulation::run(with_data_dir(), no_actors, [](simulation::cluster& c) {
    for (unsigned each = 0; each < 3; ++each) {
      c[each].set_disk(simulation::disk_state::full);
    }
    CHECK(!c.run_until([&] { return support::is_whole(c); }, duration::seconds(5)));

    c.heal();

    form(c);
  });
}

TEST_CASE("simulation/disk_log: a cluster recovers from faults of its disks, reproducibly") {
  using enum simulation::fault_kind;
  simulation::options options = with_data_dir();
  options.length = duration::seconds(12);
  options.faults.kinds = {kill, pause, slow_disk, failing_disk, full_disk};
  options.twice = true;

  const simulation::report report =
      simulation::explore(5, options, no_actors, [](simulation::cluster& c) {
        c.run();
        form(c);
      });

  CHECK(report.faults.contains("failing_disk"));
}

// part: a shared journal
struct Bank {
  std::map<unsigned, casty::sharded_ref<Account>> accounts;  // of each node
};

void open_bank(simulation::node& node, Bank& bank) {
  const casty::journal journal = node.shared_journal("bank");
  const auto entity = [journal](const std::string& id) { return support::account(id, journal); };
  bank.accounts.insert_or_assign(node.number(),
                                 node.system().spawn(behaviors::sharded(entity), "accounts"));
}

void crash_all_nodes(simulation::cluster& c, Bank& bank) {
  c[0].system().ask<Deposit>(bank.accounts.at(0)["alice"], 100).get();

  for (unsigned each = 0; each < c.size(); ++each) {
    c[each].cut_power();
  }
  c[1].start();  // with data_dir, a majority continues the cluster
  c[2].start();
  c.run_for(duration::seconds(10));

  const auto balance = c[2].system().ask<GetBalance>(bank.accounts.at(2)["alice"]).get();
  c.check("the deposit is there", balance == 100);
}

simulation::report check_bank() {
  using simulation::address_of;
  const casty::cluster_options node{.seed_nodes = {address_of(0), address_of(1), address_of(2)},
                                    .data_dir = "data"};
  return simulation::run<Bank>({.length = {}, .node = node}, open_bank, crash_all_nodes);
}
// end of part

TEST_CASE("simulation/disk_log: entities in a shared journal survive a crash of all nodes") {
  CHECK(check_bank().runs == 1);
}

}  // namespace simulated_data_dir_test
