// Two types whose entities use their ids as their names in one journal.
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "support/recorded_log.hpp"
#include "support/stored_accounts.hpp"

namespace {

namespace simulation = casty::simulation;

struct two_types {
  void run(const support::account_storage& storage, const std::function<void()>& scenario) {
    const auto program = [&](simulation::node& node) {
      const casty::journal journal = storage.journal_of(node);
      casty::sharding_options options = storage.options_with(journal);
      options.name_prefix.reset();
      for (const std::string& type : {first_type, std::string("savings")}) {
        types.insert_or_assign({node.number(), type},
                               support::spawn_stored_accounts(node, journal, options, type));
      }
    };
    simulation::options options = support::three_founders(1);
    options.length = {};
    options.node.data_dir = "data";
    (void)simulation::run(options, program, [&](simulation::cluster& cluster) {
      c = &cluster;
      support::settle_shards(cluster);
      scenario();
    });
  }
  [[nodiscard]] casty::result<std::int64_t> deposit(const std::string& type, const std::string& id,
                                                    std::int64_t cents) const {
    return (*c)[0].system().ask<support::Deposit>(types.at({0, type})[id], cents).wait();
  }
  void restart() const {
    c->run_for(casty::duration::seconds(1));
    for (unsigned each = 0; each < c->size(); ++each) {
      (*c)[each].kill();
    }
    c->heal();
    support::settle_shards(*c);
  }

  std::string first_type = "checking";
  simulation::cluster* c = nullptr;
  std::map<std::pair<unsigned, std::string>, casty::sharded_ref<support::Account>> types;
};

TEST_CASE_FIXTURE(two_types, "sharding/storage/name_owners: a second type cannot use a name") {
  for (const support::account_storage& storage : {support::in_database, support::in_pinned_files}) {
    run(storage, [&] {
      REQUIRE(deposit("checking", "alice", 100).value() == 100);
      c->run_for(casty::duration::seconds(1));

      CHECK(support::error_text(deposit("savings", "alice", 1)).c_str() ==
            doctest::Contains("of 'savings' has the events of an entity of 'checking'"));
      CHECK(deposit("savings", "bob", 1).value() == 1);
      restart();
      CHECK_FALSE(deposit("savings", "alice", 1));
      CHECK(deposit("checking", "alice", 1).value() == 101);
    });
  }
}

TEST_CASE_FIXTURE(two_types, "sharding/storage/name_owners: a renamed type keeps its events") {
  run(support::in_database, [&] {
    REQUIRE(deposit("checking", "alice", 100).value() == 100);

    first_type = "current";
    restart();

    CHECK(deposit("current", "alice", 1).value() == 101);
    c->run_for(casty::duration::seconds(1));
    CHECK_FALSE(deposit("savings", "alice", 1));
  });
}

TEST_CASE_FIXTURE(two_types,
                  "sharding/storage/name_owners: replicated types have their own names") {
  run(support::in_streams, [&] {
    CHECK(deposit("checking", "alice", 100).value() == 100);
    CHECK(deposit("savings", "alice", 1).value() == 1);
  });
}

}  // namespace
