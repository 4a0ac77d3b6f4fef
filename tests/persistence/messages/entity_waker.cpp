// A new program retries failed work at once, and an outbox warns of an empty id.
#include "persistence/messages/entity_waker.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <string>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"
#include "support/counting_wallet.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace entity_waker_tests {
namespace {

using namespace std::chrono_literals;
using namespace support::counting;
namespace simulation = casty::simulation;

constexpr casty::entity_type<Wallet> purses("purses");

// The wallets run on node 0, and pay into purses on node 1. Version "2" repairs the broken purse.
struct TwoTypes {
  void start(simulation::node& node) {
    for (const unsigned owner : {0U, 1U}) {
      const casty::journal journal = node.journal(std::to_string(owner));
      const auto is_broken = [this, is_repaired = node.version() == "2"] {
        ++(is_repaired ? successes : failures);
        return !is_repaired;
      };
      const auto factory = [=](const std::string& id) {
        return wallet(id.empty() ? "nobody" : id, journal, is_broken, purses);
      };
      casty::sharding_options options{.num_shards = 1, .journal = journal};
      options.pinned_to = {simulation::address_of(owner)};
      const auto type = node.system().spawn(casty::behaviors::sharded(factory, options),
                                            owner == 0 ? wallets : purses);
      if (node.number() == 2) {
        types.insert_or_assign(owner, type);
      }
    }
    node.system().started();
  }

  void run(const std::function<void(simulation::cluster&)>& scenario) {
    simulation::options options = log.with(support::three_founders(1));
    options.length = {};
    options.node.data_dir = "data";
    (void)simulation::run(options, std::bind_front(&TwoTypes::start, this),
                          [&](simulation::cluster& c) {
                            c.run_for(10s);
                            scenario(c);
                          });
  }

  std::map<unsigned, casty::sharded_ref<Wallet>> types;
  support::recorded_log log;
  unsigned failures = 0;
  unsigned successes = 0;
};

TEST_CASE(
    "persistence/messages/entity_waker: an update ends the backoff, also of a remote sender") {
  for (const bool is_delivery : {true, false}) {
    TwoTypes t;
    t.run([&](simulation::cluster& c) {
      is_delivery ? t.types.at(0)["a"].tell(Pay{"broken", 1})
                  : t.types.at(1)["broken"].tell(Remind{"alarm", 1});
      c.run_for(300s);
      const unsigned failures = t.failures;
      CHECK(failures < 30);
      REQUIRE(c.run_until([&] { return t.failures != failures; }, 100s));  // the next takes 75 s

      c[1].stop();
      c[1].set_version("2");
      c[1].start();
      c.run_for(10s);

      CHECK(t.successes == 1);
    });
  }
}

TEST_CASE("persistence/messages/entity_waker: a local actor retries a reminder in a new system") {
  const casty::journal journal = casty::in_memory_journal();
  {
    casty::testkit::test_system former(1);
    former.spawn(wallet("broken", journal, [] { return true; })).tell(Remind{"alarm", 1});
    former.advance(300s);
  }
  casty::testkit::test_system system(1);
  system.advance(300s);

  const auto repaired = system.spawn(wallet("broken", journal, [] { return false; }));
  system.advance(100ms);

  CHECK(system.ask<GetCounts>(repaired).get().contains("rung alarm"));
}

TEST_CASE("persistence/messages/work_warnings: a delivery to an empty id arrives, with a warning") {
  TwoTypes t;
  t.run([&](simulation::cluster& c) {
    t.types.at(0)["a"].tell(Pay{"b", 1});
    c.run_for(1s);
    CHECK(t.log.count("empty id") == 0);

    t.types.at(0)["a"].tell(Pay{"", 2});
    c.run_for(1s);

    CHECK(t.log.count("empty id") == 1);
    CHECK(c[2].system().ask<GetCounts>(t.types.at(1)[""]).get().at("from a") == 2);
  });
}

}  // namespace
}  // namespace entity_waker_tests
