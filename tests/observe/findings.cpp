// Findings and readiness of simulated nodes, while their asks fail and while they succeed.
#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/metrics.hpp"
#include "cluster/admin/missing_members.hpp"
#include "support/seed_range.hpp"
#include "support/watched_bank.hpp"

namespace {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using simulation::cluster;
using simulation::fault_kind;
using support::Account;
using support::watched_bank;
using spawner = std::function<casty::sharded_ref<Account>(simulation::node&)>;

spawner stored(const support::account_storage& storage) {
  return [storage](simulation::node& node) {
    const casty::journal journal = storage.journal_of(node);
    return support::spawn_stored_accounts(node, journal, storage.options_with(journal));
  };
}

spawner made_by(casty::behavior<Account> (*make)(), const std::string& role = {}) {
  return [=](simulation::node& node) {
    const auto entity = [make](const std::string& /*id*/) { return make(); };
    return node.system().spawn(behaviors::sharded(entity, {.num_shards = 6, .role = role}),
                               "accounts");
  };
}

void with_bank(simulation::options options, const spawner& spawn,
               const std::function<void(cluster&, watched_bank&)>& scenario) {
  options.length = duration::seconds(1);
  options.node.data_dir = "data";
  (void)simulation::run<watched_bank>(
      options, [&](simulation::node& node, watched_bank& bank) { bank.add(node, spawn(node)); },
      [&](cluster& c, watched_bank& bank) {
        support::settle_shards(c);
        scenario(c, bank);
      });
}

bool is_ready(cluster& c, unsigned node) {
  return support::admin_request(c, node, "status").find(R"("is_ready":true)") != std::string::npos;
}

void expect(cluster& c, const std::vector<std::string>& parts) {
  const std::string shown = watched_bank::findings(c);
  for (const std::string& each : parts) {
    CHECK_MESSAGE(shown.find(each) != std::string::npos, each << " is not in " << shown);
  }
}

void expect_recovery(cluster& c, watched_bank& bank) {
  bank.heal(c);
  std::string shown = "?";
  for (int waits = 0; waits < 15 && !shown.empty(); ++waits) {
    bank.run(c, 10);
    shown = watched_bank::findings(c);
  }
  c.check("no finding remains: " + shown, shown.empty());
  c.check("all nodes are ready", is_ready(c, 0) && is_ready(c, 1) && is_ready(c, 2));
}

struct Outage {
  const char* name;
  support::account_storage storage;
  void (*begin)(cluster&);
  std::vector<std::string> findings;
  bool is_ready;  // node 0
};

template <simulation::disk_state State>
void set_disks(cluster& c) {
  for (const unsigned each : {0U, 1U, 2U}) {
    c[each].set_disk(State);
  }
}

std::vector<Outage> outages() {
  using enum simulation::disk_state;
  return {
      {"no database",
       support::in_database,
       [](cluster& c) { c.set_database(simulation::database_state::down); },
       {"the journal is unavailable", "failing_journal: A journal has failed"},
       false},
      {"no majority",
       support::in_streams,
       [](cluster& c) {
         c[1].kill();
         c[2].kill();
       },
       {"lost_majority", "Missing: node"},
       false},
      {"full files",
       support::in_pinned_files,
       set_disks<full>,
       {"failing_journal", ": full"},
       true},
      {"full copies", support::in_streams, set_disks<full>, {"disk_full: "}, false},
      {"failing copies",
       support::in_streams,
       set_disks<failing>,
       {"disk_error: ", "input/output error"},
       false},
      {"a hung file",
       support::in_pinned_files,
       [](cluster& c) { c[1].set_disk_delay(duration::max()); },
       {"slow_journal"},
       true},
      {"a dead owner",
       support::in_pinned_files,
       [](cluster& c) { c[1].kill(); },
       {"pinned: node1:1", "The cluster has lost node1:1."},
       true},
  };
}

TEST_CASE("observe/findings: each outage is named, and its findings end with it") {
  for (const Outage& each : outages()) {
    INFO(std::string(each.name));
    with_bank(support::three_founders(1), stored(each.storage),
              [&](cluster& c, watched_bank& bank) {
                bank.run(c, 2);
                each.begin(c);

                bank.run(c, 20);

                CHECK(bank.long_failures > 0);
                expect(c, each.findings);
                expect(c, {"failing_asks: ", "Deposit to entity"});
                CHECK(is_ready(c, 0) == each.is_ready);
                expect_recovery(c, bank);
              });
  }
}

TEST_CASE("observe/findings: a link that only actors need is named, if it is cut or slow") {
  for (const fault_kind kind : {fault_kind::one_way_cut, fault_kind::delay}) {
    with_bank(support::three_founders(1, 4), stored(support::in_pinned_files),
              [&](cluster& c, watched_bank& bank) {
                const bool first_leads =
                    support::admin_request(c, 0, "status").find(R"("leader":"node0:1")") !=
                    std::string::npos;
                const unsigned owner = first_leads ? 1 : 0;
                bank.run(c, 2);
                c.inject({.kind = kind,
                          .nodes = {3, owner},
                          .amount = kind == fault_kind::delay ? duration::seconds(6).count() : 0});

                bank.run(c, 40);

                CHECK(bank.long_failures > 0);
                expect(c, {"bad_link: Messages from this node to " + c[owner].address()});
                expect_recovery(c, bank);
              });
  }
}

TEST_CASE("observe/findings: the errors of asks name a failed log store") {
  simulation::options options = support::three_founders(1);
  options.node.seed_nodes.clear();
  options.node.agreed_log.engine = casty::agreed_log_engine::etcd;
  with_bank(options, stored(support::in_database), [](cluster& c, watched_bank& bank) {
    bank.run(c, 2);
    c.set_log_store(simulation::database_state::down);

    bank.run(c, 20);

    expect(c, {"Deposit to entity", "the leader, and cannot use the store of the agreed log: "});
    expect_recovery(c, bank);
  });
}

casty::behavior<Account> unstartable() {
  return behaviors::setup<Account>([](casty::actor_context<Account>&) -> casty::behavior<Account> {
    throw std::runtime_error("no tariff");
  });
}

casty::behavior<Account> sleeper() {
  return behaviors::receive<Account>(
      [](casty::actor_context<Account>& ctx,
         const support::Deposit&) -> casty::task<casty::behavior<Account>> {
        auto sleeping = ctx.sleep(duration::seconds(100));
        co_await sleeping;
        co_return behaviors::same;
      },
      [](const support::GetBalance&) { return behaviors::same; });
}

TEST_CASE("observe/findings: mistakes of a program are named") {
  const auto check = [](const spawner& spawn, const std::vector<std::string>& findings,
                        bool ready) {
    with_bank(support::three_founders(1), spawn, [&](cluster& c, watched_bank& bank) {
      bank.run(c, 90, -1);
      CHECK(bank.long_failures > 0);
      expect(c, findings);
      CHECK(is_ready(c, 0) == ready);
    });
  };
  check(stored(support::in_database),
        {"Entities of 'accounts' have failed", "a deposit is positive"}, true);
  check(made_by(unstartable), {"Entities of 'accounts' have failed", "no tariff"}, true);
  check(made_by(sleeper), {"slow_entity: /user/accounts:", "the end of a sleep, in Deposit"}, true);
  check(made_by(sleeper, "wroker"), {"cannot use 'accounts': no member with the role 'wroker'"},
        false);
}

TEST_CASE("observe/findings: a short outage of the database leaves nodes ready") {
  with_bank(support::three_founders(1), stored(support::in_database),
            [](cluster& c, watched_bank& bank) {
              const auto is_failing = [&] {
                return casty::metrics_of(c[0].system()).value_of("casty_journal_failing") == 1;
              };
              CHECK(is_ready(c, 0));
              CHECK_FALSE(is_failing());
              c.set_database(simulation::database_state::down);
              bank.run(c, 3);
              CHECK(is_ready(c, 0));
              c.run_for(duration::seconds(100));  // nobody asks, and the entities only wait
              CHECK(is_failing());
              c.heal();
              c.run_for(duration::seconds(45));
              CHECK_FALSE(is_failing());
            });
}

TEST_CASE("observe/findings: a failed member is missing until it is replaced") {
  with_bank(
      support::three_founders(1, 5), stored(support::in_database), [](cluster& c, watched_bank&) {
        c[4].stop();
        c.run_for(duration::seconds(15));
        CHECK(watched_bank::findings(c) == "");

        c[3].kill();
        c.run_for(duration::seconds(15));
        expect(c, {"missing_member: The cluster has lost node3:1."});
        CHECK(support::admin_request(c, 0, "status").find(R"("missing":[{"address":"node3:1")") !=
              std::string::npos);
        c[4].start();
        c.run_for(duration::seconds(15));
        CHECK(watched_bank::findings(c) == "");

        c[4].cut_power();
        c.run_for(duration::seconds(2));
        c[3].start();  // before the removal
        c.run_for(duration::seconds(20));
        CHECK(watched_bank::findings(c) == "");
      });
}

TEST_CASE("observe/findings: a failed member is forgotten after an hour") {
  const casty::cluster::cluster_state state(
      casty::cluster::first_state{.founders = {{.address = "a:1"}}});
  casty::cluster::missing_members missing;

  missing.removed(duration(), {.node = {.address = "b:1"}}, state);

  CHECK(missing.read(duration::seconds(3599)).contains("b:1"));
  CHECK(missing.read(duration::seconds(3600)).empty());
}

TEST_CASE("observe/findings: a healthy cluster has none, also soon after a rolling restart") {
  const support::seed_range seeds = support::chosen_seeds();
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CAPTURE(seed);
    with_bank(support::three_founders(seed), stored(support::account_storages.at(seed % 2)),
              [](cluster& c, watched_bank& bank) {
                for (unsigned second = 0; second < 12; ++second) {
                  bank.run(c, 1);
                  CHECK(watched_bank::findings(c) == "");
                  if (second % 4 == 2) {
                    c[second / 4].stop();
                    c[second / 4].start();
                    bank.run(c, 10);
                  }
                }
              });
  }
}

TEST_CASE("observe/findings: whenever asks fail for 10 s, a finding names a cause") {
  const support::seed_range seeds = support::chosen_seeds();
  unsigned long_failures = 0;
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CAPTURE(seed);
    with_bank(support::three_founders(seed, 4), stored(support::account_storages.at(seed % 4)),
              [&](cluster& c, watched_bank& bank) {
                const auto first = static_cast<unsigned>(c.below(4));
                for (const unsigned node : {first, (first + 1) % 4}) {
                  const auto other = static_cast<unsigned>((node + 1 + c.below(3)) % 4);
                  const auto on_link = [&](fault_kind kind, std::int64_t amount) {
                    c.inject({.kind = kind, .nodes = {node, other}, .amount = amount});
                  };
                  const std::vector<std::function<void()>> faults{
                      [&] { c[node].kill(); },
                      [&] { c[node].cut_power(); },
                      [&] { c[node].pause(); },
                      [&] { c.partition({node}); },
                      [&] { c.cut_one_way(node, other); },
                      [&] { c.hold(node, other); },
                      [&] { on_link(fault_kind::slow_link, 200); },
                      [&] { on_link(fault_kind::delay, duration::seconds(6).count()); },
                      [&] { c[node].set_disk(simulation::disk_state::full); },
                      [&] { c[node].set_disk(simulation::disk_state::failing); },
                      [&] { c[node].set_disk_delay(duration::max()); },
                      [&] { c[node].set_disk_delay(duration::milliseconds(400)); },
                      [&] { c.set_database(simulation::database_state::down); }};
                  bank.run(c, static_cast<unsigned>(c.below(15)));
                  const std::uint64_t drawn = c.below(faults.size());
                  faults[drawn]();
                  bank.history += " fault " + std::to_string(drawn) + " at " +
                                  std::to_string(node) + ", " + std::to_string(other) + ';';
                }
                bank.run(c, 40);
                expect_recovery(c, bank);
                long_failures += bank.long_failures;
              });
  }
  CHECK((long_failures > 0 || seeds.first == seeds.last));
}

}  // namespace
