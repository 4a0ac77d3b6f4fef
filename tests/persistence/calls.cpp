// Calls of entities to the outside.
#include "casty/persistence/calls.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"
#include "support/admin_request.hpp"
#include "support/faulty_journal.hpp"
#include "support/seed_search.hpp"
#include "support/till_audit.hpp"
#include "support/till_kit.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;

using reply_to = casty::reply_to<std::int64_t>;

TEST_CASE("persistence/calls: random orders keep the promises of calls under faults") {
  support::explore(run_calls, "unanswered calls");
}

TEST_CASE("persistence/calls: attempts continue with one key, also after a restart") {
  till_kit t;
  std::vector<std::string> keys;
  t.world.dig = [&](const Dig& /*call*/, const std::string& key) {
    keys.push_back(key);
    if (keys.size() < 3) {
      throw std::runtime_error("connection reset");
    }
  };
  t.host();
  (void)t.book({.id = 1, .digs = true});
  t.kit.advance(600ms);
  t.kit.advance(600ms);
  CHECK(t.metric("casty_calls_open") == 1);
  CHECK(t.metric("casty_call_oldest_seconds") > 0);
  CHECK(t.metric("casty_call_failures_total") == 1);
  CHECK(t.kit.reminders("tills/a").empty());

  t.restart();
  t.kit.advance(1min);

  CHECK(keys == std::vector(3, keys.front()));
  CHECK(keys.front().size() == 32);
  CHECK(t.read().count(entry_kind::dug, 1) == 1);
  CHECK(t.metric("casty_calls_open") == 0);
}

TEST_CASE("persistence/calls: the pause grows with the age of a call, up to 5 minutes") {
  till_kit t;
  std::vector<std::chrono::sys_time<std::chrono::milliseconds>> times;
  t.world.work = [&](const auto&... /*all*/) { times.push_back(t.kit.wall_time()); };
  t.host();
  (void)t.book({.calls = true});
  t.kit.advance(2h);

  std::set<std::int64_t> pauses;
  for (std::size_t at = 1; at < times.size(); ++at) {
    const auto pause = times[at] - times[at - 1];
    CHECK(pause >= 2s);
    CHECK(pause <= std::clamp<std::chrono::milliseconds>(times[at - 1] - times[0], 2500ms, 5min));
    pauses.insert(pause.count());
  }
  CHECK(times.size() > 24);
  CHECK(times.size() < 42);
  CHECK(pauses.size() > 20);
}

TEST_CASE("persistence/calls: a time limit ends the attempts, and a last reply still counts") {
  for (const bool replies : {false, true}) {
    till_kit t;
    std::vector<reply_to> open;
    t.world.work = [&](const Work& /*call*/, const std::string& /*key*/, const reply_to& to) {
      open.push_back(to);
    };
    t.host();
    (void)t.book({.id = 1, .calls = true, .limit_ms = 10'000});

    t.kit.advance(29s);
    if (replies) {
      open.back().tell(1);
    }
    t.kit.advance(10s);
    CHECK(t.read().count(entry_kind::unanswered, 1) == 0);
    t.kit.advance(2s);

    CHECK(open.size() == 1);
    CHECK(t.read().count(replies ? entry_kind::answered : entry_kind::unanswered, 1) == 1);
    CHECK(t.read().entries.size() == 2);
  }
}

TEST_CASE(
    "persistence/calls: an attempt without a reply fails after the timeout of its performer") {
  till_kit t;
  std::vector<reply_to> open;
  t.world.options.timeout = 1s;
  t.world.work = [&](const Work& /*call*/, const std::string& /*key*/, const reply_to& to) {
    open.push_back(to);
  };
  t.host();
  (void)t.book({.calls = true});

  t.kit.advance(3s);

  CHECK(open.size() == 2);
}

TEST_CASE("persistence/calls: a reply stays stored while its handler throws") {
  till_kit t;
  int attempts = 0;
  bool is_broken = true;
  t.world.dig = [&](const auto&... /*all*/) { ++attempts; };
  t.world.on_outcome = [&](std::int64_t /*id*/) {
    if (is_broken) {
      throw std::runtime_error("a bug");
    }
  };
  t.host();
  (void)t.book({.id = 1, .digs = true});
  t.kit.advance(1min);
  CHECK(t.metric("casty_poison_messages") == 1);

  t.restart();
  is_broken = false;
  t.kit.advance(1min);

  CHECK(attempts == 1);
  CHECK(t.read().count(entry_kind::dug, 1) == 1);
}

TEST_CASE("persistence/calls: an outcome that is told counts only while its call is open") {
  till_kit t;
  t.world.work = [](const auto&... /*all*/) {};
  const auto hosted = host_tills(t.kit.system(), t.world);
  (void)t.book({.id = 1, .calls = true});

  for (const std::string& key : {std::string("unknown"), t.world.keys[1], t.world.keys[1]}) {
    hosted["a"].tell(casty::answered<Work>{{1}, key, 1});
  }

  CHECK(t.read().count(entry_kind::answered, 1) == 1);
}

TEST_CASE("persistence/calls: at_once limits the attempts of a node") {
  till_kit t;
  std::vector<reply_to> open;
  int attempts = 0;
  t.world.options.at_once = 4;
  t.world.work = [&](const Work& /*call*/, const std::string& /*key*/, const reply_to& to) {
    ++attempts;
    open.push_back(to);
  };
  t.host();
  for (int order = 0; order < 60; ++order) {
    (void)t.book({.calls = true}, std::to_string(order % 30));
  }

  for (int round = 0; round < 15; ++round) {
    t.kit.advance(20s);
    CHECK(open.size() == 4);
    for (const reply_to& each : std::exchange(open, {})) {
      each.tell(1);
    }
  }

  CHECK(t.read("7").count(entry_kind::answered, 1) == 2);
  CHECK(attempts == 60);
}

TEST_CASE("persistence/calls: wrong options and limits are refused") {
  till_kit t;
  for (const casty::call_options wrong :
       {casty::call_options{0}, casty::call_options{1025}, casty::call_options{1, 0s}}) {
    t.world.options = wrong;
    CHECK_THROWS_WITH(t.host(), doctest::Contains("bad_argument"));
  }
  t.world.options = {1024};
  t.world.work = [](const auto&... /*all*/) {};
  t.host({.reminders_max = 2});

  CHECK(fails_with(t.book({.calls = true, .limit_ms = -1}), errc::handler_failed, "time limit"));
  CHECK(t.book({.calls = true}).has_value());
  CHECK(t.book({.calls = true}).has_value());
  CHECK(fails_with(t.book({.calls = true}), errc::full, "reminders_max"));
}

TEST_CASE("persistence/calls: an open call prevents an erasure") {
  till_kit t;
  std::vector<reply_to> open;
  t.world.work = [&](const Work& /*call*/, const std::string& /*key*/, const reply_to& to) {
    open.push_back(to);
  };
  t.host();
  CHECK(fails_with(t.book({.calls = true, .erases = true}), errc::handler_failed, "open call"));
  (void)t.book({.cents = 5, .calls = true});

  CHECK(fails_with(t.kit.system().erase(tills["a"]).wait(), errc::conflict, "open call"));
  CHECK(fails_with(t.book({.erases = true}), errc::handler_failed, "open call"));
  CHECK(t.read().cents == 5);
  open.back().tell(0);
  t.kit.run();

  CHECK(t.kit.system().erase(tills["a"]).get());
  CHECK(t.read().cents == 0);
}

TEST_CASE("persistence/calls: no attempt begins while the commit waits") {
  till_cluster t;
  int attempts = 0;
  t.options.node.storage = "postgresql://simulated";
  t.world.work = [&](const auto&... /*all*/) { ++attempts; };
  t.run([&](cluster& c) {
    (void)c[0].system().ask<Read>(tills["a"]).get();
    c.set_database(casty::simulation::database_state::down);
    const auto asked = c[0].system().ask<Book>(tills["a"], Order{.calls = true});

    c.run_for(5s);
    CHECK(attempts == 0);
    c.heal();
    c.eventually("an attempt", [&] { return attempts > 0; }, 20s);
  });
}

TEST_CASE("persistence/calls: a performer or an outcome that ends processes is held") {
  for (const bool is_outcome : {false, true}) {
    CAPTURE(is_outcome);
    till_cluster t;
    int deaths = 0;
    bool has_bug = true;
    t.program = [&](casty::simulation::node& node) {
      const auto crash = [&, start = node.starts()](std::int64_t id) {
        if (has_bug && id == 1 && node.is_up() && node.starts() == start) {
          ++deaths;
          node.kill();
        }
      };
      const auto own = std::make_shared<outside>();
      own->dig = [=](const Dig& call, const std::string& /*key*/) {
        crash(is_outcome ? 0 : call.id);
      };
      own->on_outcome = [=](std::int64_t id) { crash(is_outcome ? id : 0); };
      t.kept.push_back(own);
      (void)host_tills(node.system(), *own, t.hosted);
    };
    t.run([&](cluster& c) {
      (void)c[3].system().ask<Book>(tills["a"], Order{.id = 1, .digs = true}).wait();
      for (int round = 0; round < 20; ++round) {
        c.run_for(20s);
        c.heal();
      }

      CHECK(deaths == 3);
      CHECK(t.log.count("is poison") == 1);
      CHECK(t.log.has_in_field("call:"));
      has_bug = false;
      c.run_for(1h);
      CHECK(c[0].system().ask<Read>(tills["a"]).get().count(entry_kind::dug, 1) == 1);
    });
  }
}

TEST_CASE("persistence/calls: an operator sees, repeats and drops a call") {
  till_cluster t;
  int attempts = 0;
  t.world.work = [&](const auto&... /*all*/) {
    ++attempts;
    throw std::runtime_error("no route to the bank");
  };
  t.run([&](cluster& c) {
    const auto order = [&](const std::string& action) {
      return support::work_order(c, "tills", "a", action, "call:" + t.world.keys[1]);
    };
    (void)c[0].system().ask<Book>(tills["a"], Order{.id = 1, .calls = true}).get();
    c.run_for(700s);
    CHECK(t.log.count("a call has failed") == 1);
    CHECK(t.log.has_in_field("no route to the bank"));

    const std::string listed = order("list");
    CHECK(listed.find("call:" + t.world.keys[1]) != std::string::npos);
    CHECK(listed.find("Work") != std::string::npos);
    const int earlier = attempts;
    (void)order("retry");
    c.run_for(1s);
    CHECK(attempts == earlier + 1);
    (void)order("drop");
    c.run_for(700s);
    CHECK(attempts == earlier + 1);
  });
}

// The attempts stay open until the test replies.
void hold_attempts(outside& world, std::vector<reply_to>& open) {
  world.work = [&open](const Work& /*call*/, const std::string& /*key*/, const reply_to& to) {
    open.push_back(to);
  };
}

TEST_CASE("persistence/calls: a dropped call is unanswered if the protocol lists that") {
  till_cluster t;
  std::string key_of_dig;
  t.world.work = [](const auto&... /*all*/) {};
  t.world.dig = [&](const Dig& /*call*/, const std::string& key) {
    key_of_dig = key;
    throw std::runtime_error("refused");
  };
  t.run([&](cluster& c) {
    const auto drop = [&](const std::string& key) {
      return support::work_order(c, "tills", "a", "drop", "call:" + key);
    };
    (void)c[0].system().ask<Book>(tills["a"], Order{.id = 1, .calls = true, .digs = true}).get();
    c.run_for(1min);

    CHECK(drop(t.world.keys[1]).find("gets the outcome unanswered") != std::string::npos);
    CHECK(drop(key_of_dig).find("no outcome for this call: its protocol does not list") !=
          std::string::npos);
    c.run_for(2s);

    const Books books = c[0].system().ask<Read>(tills["a"]).get();
    CHECK(books.count(entry_kind::unanswered, 1) == 1);
    CHECK(books.entries.size() == 2);
    const std::string shown = support::work_order(c, "tills", "a", "show", "");
    CHECK(shown.find("call:" + key_of_dig) != std::string::npos);
    CHECK(shown.find(R"("state":"ended")") != std::string::npos);
    CHECK(shown.find("dropped by an operator") != std::string::npos);
    CHECK(c[0].system().erase(tills["a"]).get());
  });
}

TEST_CASE("persistence/calls: metrics count queued and unanswered calls") {
  std::vector<reply_to> open;
  till_kit t;
  hold_attempts(t.world, open);
  t.world.options.at_once = 1;
  t.host();
  for (int order = 0; order < 3; ++order) {
    (void)t.book({.calls = true, .limit_ms = 10'000});
  }

  t.kit.advance(2s);
  CHECK(t.metric("casty_calls_queued") == 2);
  t.kit.advance(40s);

  CHECK(t.metric("casty_calls_queued") == 0);
  CHECK(t.metric("casty_calls_unanswered_total") == 3);
  CHECK(open.size() == 1);
}

TEST_CASE("persistence/calls: the longest timeout and the longest limit do not overflow") {
  for (const std::int64_t limit_ms : {std::int64_t{0}, std::int64_t{10'000}, INT64_MAX}) {
    std::vector<reply_to> open;
    till_kit t;
    hold_attempts(t.world, open);
    t.world.options.timeout = duration::max();
    t.host();
    (void)t.book({.id = 1, .calls = true, .digs = true, .limit_ms = limit_ms});
    t.restart();

    t.kit.advance(20min);
    REQUIRE(open.size() == 2);
    open.back().tell(1);

    CHECK(t.read().count(entry_kind::answered, 1) == 1);
  }
}

TEST_CASE("persistence/calls: 1,000 calls of one entity end after a restart") {
  for (const std::uint32_t at_once : {1U, 1024U}) {
    till_kit t;
    t.world.options.at_once = at_once;
    t.world.work = [](const auto&... /*all*/) {};
    t.host();
    for (int order = 0; order < 1000; ++order) {
      (void)t.book({.id = 1, .calls = true}).value();
    }

    t.world.work = outside().work;
    t.kit.restart();
    t.kit.advance(3s);
    t.host();

    CHECK(t.read().count(entry_kind::answered, 1) == 1000);
  }
}

TEST_CASE("persistence/calls: a reply counts after a jump of the wall clock") {
  for (const duration jump : {duration(-24h), duration(24h)}) {
    std::vector<reply_to> open;
    outside world;
    hold_attempts(world, open);
    casty::testkit::test_system system;
    const auto alone = system.spawn(till(world).stored_in(casty::in_memory_journal(), "a"));
    (void)system.ask<Book>(alone, Order{.calls = true}).get();
    system.run();

    system.set_wall_time(system.wall_time() + jump);
    system.advance(20s);
    REQUIRE(open.size() == 1);
    open.back().tell(1);
    system.run();

    CHECK(system.ask<Read>(alone).get().count(entry_kind::answered, 1) == 1);
  }
}

TEST_CASE("persistence/calls: a reply survives the restart of a stored_in actor") {
  for (const bool replies_first : {true, false}) {
    std::vector<reply_to> open;
    outside world;
    hold_attempts(world, open);
    const auto faulty = std::make_shared<faulty_journal>(casty::in_memory_journal());
    casty::testkit::test_system system(1, {.log = casty::log_level::off});
    const auto alone = system.spawn(casty::behaviors::supervise(
        till(world).stored_in(casty::journal(faulty), "a"), casty::one_for_one_strategy{}));
    (void)system.ask<Book>(alone, Order{.id = 1, .calls = true, .limit_ms = 500}).get();
    system.run();

    faulty->fail_with({errc::unavailable});
    if (!replies_first) {
      CHECK(!system.ask<Book>(alone, Order{}).wait());
      system.advance(1s);
    }
    open.at(0).tell(1);
    system.advance(1min);

    CHECK(system.ask<Read>(alone).get().count(entry_kind::answered, 1) == 1);
    CHECK(open.size() == 1);
  }
}

TEST_CASE("persistence/calls: a stored_in actor performs the calls of its last commands") {
  outside world;
  int outcomes = 0;
  world.on_outcome = [&](std::int64_t /*id*/) { ++outcomes; };
  world.options.at_once = 1;
  casty::testkit::test_system system;
  const auto alone = system.spawn(till(world).stored_in(casty::in_memory_journal(), "a"));
  for (int order = 0; order < 3; ++order) {
    alone.tell(Book{{.digs = true}, casty::ignored});
  }

  CHECK(system.terminate());

  CHECK(outcomes == 3);
}

TEST_CASE("persistence/calls: a stop just after the reply to a command finishes its call") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    outside world;
    int outcomes = 0;
    world.on_outcome = [&](std::int64_t /*id*/) { ++outcomes; };
    const casty::testkit::entity_kit kit(seed);
    (void)host_tills(kit.system(), world);
    (void)kit.system().ask<Book>(tills["a"], Order{.digs = true}).get();

    (void)kit.system().terminate();

    CHECK(outcomes == 1);
  }
}

TEST_CASE("persistence/calls: a passivated entity is woken for its retry, and gets the reply") {
  for (const bool is_hosted : {true, false}) {
    CAPTURE(is_hosted);
    std::vector<reply_to> open;
    till_cluster t;
    hold_attempts(t.world, open);
    t.world.options.timeout = 2s;
    t.hosted.passivate_after = 5s;
    if (!is_hosted) {
      t.program = [&](casty::simulation::node& node) {
        const casty::journal journal = node.shared_journal("events");
        const auto make = [&t, journal](const std::string& id) {
          return till(t.world).stored_in(journal, id);
        };
        casty::sharding_options options{.num_shards = 3};
        options.passivate_after = 5s;
        options.journal = journal;
        (void)node.system().spawn(casty::behaviors::sharded(make, options), tills);
      };
    }
    t.run([&](cluster& c) {
      (void)c[0].system().ask<Book>(tills["a"], Order{.calls = true}).get();
      c.run_for(1min);
      open.clear();

      c.eventually("a retry", [&] { return !open.empty(); }, 70s);
      c.run_for(1s);
      open.back().tell(1);
      c.run_for(1s);

      CHECK(c[0].system().ask<Read>(tills["a"]).get().count(entry_kind::answered, 1) == 1);
    });
  }
}

}  // namespace

namespace bound_performers {

using namespace std::placeholders;

struct Notify {
  using reply = casty::done;
};
using Blocking = void (*)(const Notify&, const std::string&);
using Replying = void (*)(const Notify&, const std::string&, casty::reply_to<casty::done>);

// NOLINTBEGIN(modernize-avoid-bind)
static_assert(!casty::detail::replies_later<Notify, decltype(std::bind(Blocking{}, _1, _2))>);
static_assert(casty::detail::replies_later<Notify, decltype(std::bind(Replying{}, _1, _2, _3))>);
// NOLINTEND(modernize-avoid-bind)

}  // namespace bound_performers
