#include "sharding/storage/database_guard.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "persistence/claim_lister.hpp"
#include "support/claim_scenarios.hpp"
#include "support/recorded_log.hpp"
#include "support/seed_range.hpp"
#include "support/stored_accounts.hpp"

namespace database_guard_test {

using namespace std::chrono_literals;
namespace simulation = casty::simulation;
using casty::journal_status;
using casty::reply_to;
using doctest::Contains;

// A simulated database that the keeper treats like PostgreSQL.
class server final : public casty::event_journal, public casty::detail::claim_lister {
 public:
  explicit server(casty::journal inner) : inner_(std::move(inner)) {}

  void list_claims(reply_to<casty::entity_page> done) override {
    done.tell({.entities = {"casty/accounts"}});
  }
  void persist(std::string_view entity, std::uint64_t previous,
               std::vector<casty::stored_value> events, reply_to<journal_status> done) override {
    inner_->persist(entity, previous, std::move(events), std::move(done));
  }
  void admit(const casty::journal_writer& writer, reply_to<journal_status> done) override {
    inner_->admit(writer, std::move(done));
  }
  void persist_as(const casty::journal_writer& writer, std::string_view entity,
                  std::uint64_t previous, std::vector<casty::stored_value> events,
                  reply_to<journal_status> done) override {
    inner_->persist_as(writer, entity, previous, std::move(events), std::move(done));
  }
  void load(std::string_view entity, std::uint64_t previous, std::size_t count,
            reply_to<casty::event_page> done) override {
    inner_->load(entity, previous, count, std::move(done));
  }
  void save_snapshot(std::string_view entity, casty::stored_snapshot snapshot, std::uint32_t keep,
                     reply_to<journal_status> done) override {
    inner_->save_snapshot(entity, std::move(snapshot), keep, std::move(done));
  }
  void load_snapshot(std::string_view entity, reply_to<casty::snapshot_result> done) override {
    inner_->load_snapshot(entity, std::move(done));
  }
  void delete_to(std::string_view entity, std::uint64_t sequence,
                 reply_to<journal_status> done) override {
    inner_->delete_to(entity, sequence, std::move(done));
  }
  void entities(std::string_view previous, std::size_t count,
                reply_to<casty::entity_page> done) override {
    inner_->entities(previous, count, std::move(done));
  }
  void read(std::uint64_t previous, std::size_t count,
            reply_to<casty::event_stream_page> done) override {
    inner_->read(previous, count, std::move(done));
  }

 private:
  casty::journal inner_;
};

struct site {
  void spawn(unsigned node, const char* database = "bank", const char* type = "accounts") {
    const casty::journal journal = std::make_shared<server>(c[node].shared_journal(database));
    casty::sharding_options options = support::in_database.options_with(journal);
    options.starts_empty = starts_empty;
    accounts.insert_or_assign(node,
                              support::spawn_stored_accounts(c[node], journal, options, type));
    c[node].system().started();
  }
  void restart(unsigned node) const {
    c[node].kill();
    c[node].start();
  }
  // Returns the new balance, or the error.
  [[nodiscard]] doctest::String deposit(unsigned node, casty::duration timeout = 5s) const {
    const auto reply =
        c[node].system().ask<support::Deposit>(accounts.at(node)["a"], 1).within(timeout).wait();
    return (reply ? std::to_string(*reply) : support::error_text(reply)).c_str();
  }
  void restart_with_empty_database() {
    for (unsigned node = 0; node < c.size(); ++node) {
      restart(node);
    }
    spawn(0, "empty");
    support::settle_shards(c);
  }

  simulation::cluster& c;
  const support::recorded_log& log;
  bool starts_empty = false;
  std::map<unsigned, casty::sharded_ref<support::Account>> accounts = {};
};

// Node 0 has made one deposit. Without seed nodes, each node is a cluster.
void run_site(simulation::options options, const std::function<void(site&)>& scenario) {
  options.length = {};
  for (options.seed = 1; options.seed <= support::seeds_of_suite(2); ++options.seed) {
    CAPTURE(options.seed);
    options.node.data_dir = options.seed % 2 == 0 ? "data" : "";
    support::recorded_log log;
    (void)simulation::run(
        log.with(options), [](simulation::node& /*node*/) {},
        [&](simulation::cluster& c) {
          site bank{c, log};
          bank.spawn(0);
          REQUIRE(bank.deposit(0, 30s) == "1");
          scenario(bank);
        });
  }
}

TEST_CASE("sharding/storage/database_guard: a second cluster waits until the first has ended") {
  run_site({.nodes = 2}, [](site& bank) {
    bank.spawn(1);
    CHECK(bank.deposit(1) == Contains("another running cluster"));
    const std::string findings = support::admin_request(bank.c, 1, "findings");
    CHECK(findings.c_str() == Contains("another running cluster"));
    CHECK(findings.c_str() != Contains("required role"));
    bank.c.set_database(simulation::database_state::down);
    bank.c.run_for(40s);
    bank.c.set_database(simulation::database_state::good);
    bank.c.run_for(40s);
    CHECK(bank.deposit(0) == "2");

    bank.c[0].kill();
    bank.c.run_for(22s);

    CHECK(support::stored_claims(bank.c, 1).size() == 2);
  });
}

TEST_CASE("sharding/storage/database_guard: an operator overrules the renewals") {
  run_site({.nodes = 2}, [](site& bank) {
    bank.spawn(1);
    bank.c.run_for(5s);

    CHECK(support::admin_request(bank.c, 1, "claim accounts").c_str() != Contains("\"error\""));

    CHECK(bank.deposit(1) == "2");
    CHECK(bank.deposit(0) == Contains("persist_failed"));
  });
}

TEST_CASE("sharding/storage/database_guard: a crashed cluster is succeeded, with any clock") {
  for (const auto clock_error : {-24h, 0h, 24h}) {
    run_site({.nodes = 2}, [&](site& bank) {
      bank.c[0].kill();
      bank.c[1].set_wall_clock_error(clock_error);

      bank.spawn(1);

      CHECK(bank.deposit(1) == "2");
      CHECK(bank.log.count("another cluster") == 0);
    });
  }
}

TEST_CASE("sharding/storage/database_guard: only a node's own renewal needs no wait") {
  using casty::sharding::renewal_watch;
  const casty::sharding::claim_renewal found{1, "127.0.0.1:1", "server", 5};

  CHECK(renewal_watch().observe(found, {2, found.address, "server", 6}, 1s) ==
        renewal_watch::verdict::ended);
  CHECK(renewal_watch().observe(found, {2, found.address, "laptop", 6}, 1s) ==
        renewal_watch::verdict::unknown);
}

TEST_CASE("sharding/storage/database_guard: a take-over replaces a cluster that still renews") {
  run_site(support::three_founders(1), [](site& bank) {
    bank.c.run_for(3s);
    bank.c.partition({2});
    bank.c.run_for(8s);

    support::take_over_on(bank.c, 2);
    bank.c.run_for(10s);
    bank.spawn(2);

    CHECK(bank.deposit(2) == "2");
  });
}

TEST_CASE("sharding/storage/database_guard: earlier data stops the hosts of an empty database") {
  run_site(support::three_founders(1), [](site& bank) {
    bank.restart_with_empty_database();
    REQUIRE(bank.deposit(0) == "1");

    bank.spawn(1);
    bank.c.run_for(3s);

    CHECK(bank.deposit(0) != "2");  // the running entity fails
    bank.c.run_for(3s);
    CHECK(bank.deposit(0) == Contains("the database of node1:1 has its earlier data"));
    bank.restart(0);
    bank.spawn(0);
    support::settle_shards(bank.c);
    CHECK(bank.deposit(1) == "2");
  });
}

TEST_CASE("sharding/storage/database_guard: a dispute ends with the member that has raised it") {
  run_site(support::three_founders(1), [](site& bank) {
    bank.restart_with_empty_database();
    bank.spawn(1);
    bank.c.run_for(3s);
    REQUIRE(bank.log.count("may be the wrong one") == 1);

    bank.restart(1);
    bank.spawn(1, "empty");
    support::settle_shards(bank.c);

    CHECK(bank.deposit(1) == "1");
  });
}

TEST_CASE("sharding/storage/database_guard: a former database does not stop an intended one") {
  for (const std::string_view reason : {"starts_empty", "awaits_import", "time"}) {
    run_site(support::three_founders(1), [&](site& bank) {
      bank.starts_empty = reason == "starts_empty";
      bank.restart(0);
      casty::detail::cluster_services_of(bank.c[0].system()).transfers.awaits_import =
          reason == "awaits_import";
      bank.spawn(0, "empty");
      bank.c.run_for(reason == "time" ? 620s : 20s);

      bank.spawn(1);
      bank.c.run_for(10s);

      CHECK(bank.log.count("this node runs no entities") == 1);
      CHECK(bank.log.count("may be the wrong one") == 0);
    });
  }
}

TEST_CASE("sharding/storage/rename_guard: a new name stores nothing in a database") {
  run_site(support::three_founders(1), [](site& bank) {
    for (int start = 0; start < 2; ++start) {
      bank.restart(1);
      bank.spawn(1, "bank", "wallets");

      CHECK(bank.deposit(1, 30s) == Contains("would begin empty beside the data of 'accounts'"));
    }

    bank.starts_empty = true;
    bank.restart(1);
    bank.spawn(1, "bank", "wallets");
    CHECK(bank.deposit(1, 30s) == "2");  // the name of its entity has stayed
  });
}

}  // namespace database_guard_test
