#include "sharding/crash_suspicion.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/till_kit.hpp"

namespace crash_suspicion_test {

namespace {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;
using casty::simulation::node;

constexpr std::int64_t bad_order = 13;

// The handler of `bad_order` causes a fault of its node. The client sends all requests.
struct faulty_tills : till_cluster {
  explicit faulty_tills(std::uint64_t seed) {
    options.seed = seed;
    options.client.log = casty::log_level::warning;
    options.client.log_to = log.with(options).node.log_to;
    program = [this](node& member) {
      outside& own = *kept.emplace_back(std::make_shared<outside>());
      own.on_order = [this, &member](const Order& order) {
        if (order.id == bad_order && faults < faults_max) {
          ++faults;
          fault(member);
        }
      };
      (void)host_tills(member.system(), own, hosted);
    };
  }

  std::function<void(node&)> fault = [](node& member) { member.kill(); };
  int faults = 0;
  int faults_max = 100;
};

casty::future<Verdict> book(cluster& c, const std::string& id, std::int64_t order) {
  return c[3].system().ask<Book>(tills[id].exactly_once(120s), Order{.id = order, .cents = 1});
}

void run_with_repairs(cluster& c, duration pause, int rounds) {
  for (; rounds > 0; --rounds) {
    c.run_for(pause);
    c.heal();
  }
}

TEST_CASE("sharding/crash_suspicion: a request ends after two crashes, and later ones succeed") {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    faulty_tills t(seed);
    t.run([&](cluster& c) {
      (void)book(c, "guilty", 0).get();

      auto guilty = book(c, "guilty", bad_order);
      c.run_for(200ms);
      auto innocent = book(c, "guilty", 1);
      run_with_repairs(c, seed % 2 == 0 ? 1s : 8s, seed % 2 == 0 ? 30 : 4);

      CHECK(t.faults == 2);
      CHECK(fails_with(guilty.wait(), errc::unavailable, "it may have been applied"));
      CHECK(innocent.get().value() == 2);
      CHECK(t.log.count("a request is not retried") == 1);
      CHECK(t.log.has_in_field("tills\nguilty\n"));
      CHECK(t.log.has_in_field("Book"));
    });
  }
}

TEST_CASE("sharding/crash_suspicion: requests that were open in the same crashes succeed") {
  // If the random pauses leave the culprit alone in the second crash, there is no third one.
  int runs_with_several_suspects = 0;
  for (std::uint64_t seed = 1; runs_with_several_suspects < 3; ++seed) {
    REQUIRE(seed <= 12);
    CAPTURE(seed);
    faulty_tills t(seed);
    t.hosted.num_shards = 12;
    t.run([&](cluster& c) {
      std::vector<casty::future<Verdict>> replies;
      replies.reserve(100);
      for (int order = 0; order < 100; ++order) {
        replies.push_back(book(c, std::to_string(order % 10), order));
      }

      run_with_repairs(c, 2s, 25);

      CHECK(t.faults >= 2);
      CHECK(t.faults <= 3);
      runs_with_several_suspects += t.faults == 3 ? 1 : 0;
      for (int order = 0; order < 100; ++order) {
        CHECK(replies.at(order).wait().has_value() == (order != bad_order));
      }
      CHECK(c[3].system().ask<Read>(tills["3"]).get().cents == 9);
    });
  }
}

TEST_CASE("sharding/crash_suspicion: the requests of a crash are not retried together") {
  faulty_tills t(1);
  t.faults_max = 1;
  t.hosted.num_shards = 1;
  t.run([&](cluster& c) {
    for (int order = 1; order <= 30; ++order) {  // those to one entity would keep their order
      (void)book(c, std::to_string(order), 0).get();
    }
    const auto replied_at = std::make_shared<std::vector<duration>>();

    for (int order = 1; order <= 30; ++order) {
      book(c, std::to_string(order), order)
          .then([&c, replied_at](const casty::result<Verdict>& reply) {
            if (reply) {
              replied_at->push_back(c.now());
            }
          });
    }
    c.run_for(20s);

    REQUIRE(replied_at->size() == 30);
    const duration spread = replied_at->back() - replied_at->at(bad_order - 1);
    CHECK((spread > 150ms && spread < 1s));
  });
}

TEST_CASE("sharding/crash_suspicion: a request survives one crash") {
  faulty_tills t(1);
  t.faults_max = 1;
  t.run([&](cluster& c) {
    CHECK(book(c, "a", bad_order).get().value() == 1);
    CHECK(t.log.count("a request was open when") == 1);
  });
}

TEST_CASE("sharding/crash_suspicion: an owner that is cut off does not count as a crash") {
  faulty_tills t(1);
  t.faults_max = 1;
  t.run([&](cluster& c) {
    t.fault = [&c](node& member) { c.partition({member.number()}); };

    auto reply = book(c, "a", bad_order);
    c.run_for(20s);

    CHECK(t.faults == 1);
    CHECK(reply.get().value() == 1);
    CHECK(t.log.count("a request was open when") == 0);
  });
}

TEST_CASE("sharding/crash_suspicion: a request survives a rolling restart of all members") {
  faulty_tills t(1);
  t.options.node.storage = "postgresql://simulated/events";
  t.run([&](cluster& c) {
    (void)book(c, "a", 0).get();
    c.set_database(casty::simulation::database_state::down);
    auto reply = book(c, "a", 1);

    for (unsigned each = 0; each < 3; ++each) {
      c[each].stop();
      c[each].start();
      c.run_for(5s);
    }
    c.set_database(casty::simulation::database_state::good);

    CHECK(reply.get().value() == 2);
    CHECK(t.log.count("a request was open when") == 0);
  });
}

}  // namespace

}  // namespace crash_suspicion_test
