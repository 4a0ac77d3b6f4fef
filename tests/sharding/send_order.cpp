// The order of asks and tells through a hosted ref, bursts of such asks, and `at_most_once`.
#include "sharding/send_order.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace send_order_test {

using namespace std::chrono_literals;
using casty::errc;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

using Numbers = std::vector<int>;
struct Ask {
  int number;
  casty::reply_to<int> reply_to;
  std::string padding = {};
};
struct Tell {
  int number;
};
struct Rush {
  static constexpr bool casty_urgent = true;

  int number;
};
struct AskOnce {
  std::unique_ptr<int> number;
  casty::reply_to<int> reply_to;
};
struct List {
  casty::reply_to<Numbers> reply_to;
};
struct Log : casty::protocol<Ask, Tell, Rush, AskOnce, List> {};
struct Appended {
  int number;
};
struct Go {};

namespace {

constexpr casty::entity_type<Log> logs("logs");
constexpr unsigned client = 3;

struct log_cluster {
  explicit log_cluster(const std::string& storage, std::uint64_t seed = 1)
      : options(support::three_founders(seed, 4)) {
    options.length = {};
    options.clients = 1;
    options.node.storage = storage;
  }

  [[nodiscard]] casty::entity_behavior<Log> entity() {
    using context = casty::entity_context<Log, Appended>;
    const auto append = [this](context& ctx, int number) {
      handled.push_back(number);
      ctx.persist(Appended{number});
      return number;
    };
    return behaviors::entity(
        Numbers(),
        casty::on_event<Appended>([](Numbers& all, Appended e) { all.push_back(e.number); }),
        casty::on_command<Log>(
            [append](context& ctx, const Ask& m) { return append(ctx, m.number); },
            [append](context& ctx, const AskOnce& m) { return append(ctx, *m.number); },
            [append](context& ctx, Tell m) { (void)append(ctx, m.number); },
            [append](context& ctx, Rush m) { (void)append(ctx, m.number); },
            [](const Numbers& all, const List& /*m*/) { return all; }));
  }

  void run(const std::function<void(simulation::cluster&)>& scenario) {
    const auto start = [this](simulation::node& node) {
      if (!node.is_client()) {
        refs.insert_or_assign(node.number(), node.system().host(logs, entity(), hosted));
        node.system().started();
      }
    };
    (void)simulation::run(log.with(options), start, [&](simulation::cluster& c) {
      c.run_for(10s);
      scenario(c);
      refs.clear();
    });
  }

  [[nodiscard]] static Numbers list(simulation::cluster& c, const std::string& id) {
    return c[0].system().ask<List>(logs[id].exactly_once(60s)).get();
  }

  simulation::options options;
  casty::entity_options hosted = {.num_shards = 6};
  std::map<unsigned, casty::sharded_ref<Log>> refs;  // by node
  Numbers handled;
  support::recorded_log log;
};

void run_in_actor(simulation::node& node, std::function<void(casty::actor_context<Go>&)> action) {
  const auto act = [action = std::move(action)](casty::actor_context<Go>& ctx, Go /*m*/) {
    action(ctx);
  };
  node.system().spawn(behaviors::receive<Go>(act)).tell(Go{});
}

TEST_CASE("sharding/send_order: in a failover, an ask keeps its retries and precedes later tells") {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    log_cluster t("sqlite:events", seed);
    t.run([&t](simulation::cluster& c) {
      const casty::sharded_ref<Log> all = t.refs.at(0);
      std::vector<casty::future<int>> replies;
      replies.reserve(12);
      for (int id = 0; id < 12; ++id) {
        replies.push_back(c[0].system().ask<Ask>(all[std::to_string(id)], 1));
      }
      c[2].kill();
      for (int id = 0; id < 12; ++id) {
        c.run_for(casty::duration::milliseconds(static_cast<std::int64_t>(c.below(500))));
        all[std::to_string(id)].tell(Tell{2});
      }

      for (casty::future<int>& each : replies) {
        CHECK(each.wait().has_value());
      }
      c.run_for(10s);
      for (int id = 0; id < 12; ++id) {
        CHECK(t.list(c, std::to_string(id)) == Numbers{1, 2});
      }
    });
  }
}

TEST_CASE("sharding/send_order: an actor's messages keep their order through an outage") {
  log_cluster t("postgresql://simulated");
  t.run([&t](simulation::cluster& c) {
    const casty::entity_ref<Log> entity = t.refs.at(0)["a"];
    (void)t.list(c, "a");
    c.set_database(simulation::database_state::down);

    run_in_actor(c[0], [entity](casty::actor_context<Go>& ctx) {
      (void)ctx.ask<Ask>(entity, 1);
      entity.tell(Tell{2});
      (void)ctx.ask<Ask>(entity, 3);
      ctx.schedule("later", entity, Tell{4}, 10ms);
    });
    c.run_for(20ms);
    c.heal();
    c.run_for(10s);

    CHECK(t.list(c, "a") == Numbers{1, 2, 3, 4});
  });
}

TEST_CASE("sharding/send_order: a tell also waits for an ask by name, also one with a key") {
  log_cluster t("postgresql://simulated");
  t.run([&t](simulation::cluster& c) {
    const casty::entity_ref<Log> entity = t.refs.at(0)["a"];
    (void)t.list(c, "a");
    c.set_database(simulation::database_state::down);

    auto by_name = c[0].system().ask<Ask>(logs["a"], 1);
    entity.tell(Tell{2});
    auto with_key = c[0].system().ask<Ask>(logs["a"].once_for("key"), 3);
    entity.tell(Tell{4});
    c.run_for(20ms);
    c.heal();
    c.run_for(10s);

    CHECK(by_name.get() == 1);
    CHECK(with_key.get() == 3);
    CHECK(t.list(c, "a") == Numbers{1, 2, 3, 4});
  });
}

// Sends 300 asks without waiting for their replies, and calls `disturb` in between.
void check_order_of_asks(log_cluster& t, const std::function<void(simulation::cluster&)>& disturb,
                         bool may_fail = false) {
  t.run([&](simulation::cluster& c) {
    const std::uint64_t disturbed_at = 20 + c.below(100);
    std::vector<casty::future<int>> replies;
    for (int number = 0; number < 300; ++number) {
      replies.push_back(c[0].system().ask<Ask>(logs[std::to_string(number % 3)], number));
      c.run_for(std::chrono::microseconds(c.below(c.below(10) == 0 ? 200'000 : 500)));
      if (replies.size() == disturbed_at) {
        disturb(c);
      }
    }

    const auto succeeds = [](casty::future<int>& each) { return each.wait().has_value(); };
    const auto successes = std::ranges::count_if(replies, succeeds);
    std::ptrdiff_t stored = 0;
    for (const char* const id : {"0", "1", "2"}) {
      const Numbers all = t.list(c, id);
      CHECK(std::ranges::adjacent_find(all, std::greater_equal<>()) == all.end());
      stored += std::ssize(all);
    }
    CHECK(stored >= successes);
    CHECK((may_fail || successes == 300));
  });
}

TEST_CASE("sharding/send_order: retries keep the order of concurrent asks") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    log_cluster with_failover("sqlite:events", seed);
    check_order_of_asks(with_failover, [](simulation::cluster& c) { c[2].kill(); });

    log_cluster with_outage("postgresql://simulated", seed);
    check_order_of_asks(with_outage, [](simulation::cluster& c) {
      c.set_database(simulation::database_state::down);
      c.run_for(std::chrono::microseconds(c.below(20'000)));
      c.heal();
    });

    log_cluster with_full_mailbox("postgresql://simulated", seed);
    with_full_mailbox.hosted.mailbox = {.capacity = 2};
    check_order_of_asks(with_full_mailbox, [](simulation::cluster& /*c*/) {}, true);
  }
}

TEST_CASE("sharding/send_order: a tell waits only for its sender's asks to the same entity") {
  log_cluster t("postgresql://simulated");
  t.hosted.num_shards = 1;
  t.run([&t](simulation::cluster& c) {
    const casty::sharded_ref<Log> all = t.refs.at(0);
    (void)t.list(c, "a");
    (void)t.list(c, "b");
    c.set_database(simulation::database_state::down);
    casty::future<int> reply = c[0].system().ask<Ask>(all["a"], 1);

    run_in_actor(c[0], [all](casty::actor_context<Go>& /*ctx*/) { all["a"].tell(Tell{5}); });
    c.run_for(100ms);
    all["a"].tell(Tell{2});
    all["b"].tell(Tell{3});
    all["a"].tell(Rush{4});
    c.run_for(1s);
    c.heal();

    CHECK(reply.wait().has_value());
    c.run_for(5s);
    const auto position = [&t](int number) { return std::ranges::find(t.handled, number); };
    for (const int early : {3, 4, 5}) {
      CHECK(position(early) < position(2));
    }
    CHECK(t.list(c, "a").back() == 2);
  });
}

TEST_CASE("sharding/send_order: a read and an erasure of another sender follow a waiting tell") {
  log_cluster t("postgresql://simulated");
  t.run([&t](simulation::cluster& c) {
    const casty::entity_ref<Log> entity = t.refs.at(0)["a"];
    (void)t.list(c, "a");
    const auto ask_and_tell = [&] {
      bool has_run = false;
      run_in_actor(c[0], [entity, &has_run](casty::actor_context<Go>& ctx) {
        for (int number = 0; number < 6; number += 2) {
          (void)ctx.ask<Ask>(entity, number);
          entity.tell(Tell{number + 1});
        }
        has_run = true;
      });
      while (!has_run) {
        c.run_for(10us);
      }
    };

    ask_and_tell();
    CHECK(t.list(c, "a") == Numbers{0, 1, 2, 3, 4, 5});
    ask_and_tell();
    CHECK(entity.erase().get());
    c.run_for(5s);
    CHECK(t.list(c, "a").empty());
  });
}

TEST_CASE("sharding/send_order: an ask behind a waiting tell ends at its deadline, unsent") {
  log_cluster t("postgresql://simulated");
  t.run([&t](simulation::cluster& c) {
    const casty::entity_ref<Log> entity = t.refs.at(0)["a"];
    (void)t.list(c, "a");
    c.set_database(simulation::database_state::down);
    casty::future<int> first = c[0].system().ask<Ask>(entity, 1).within(40s);
    entity.tell(Tell{2});
    const casty::duration began = c.now();

    CHECK(c[0].system().ask<Ask>(entity, 3).wait().error() == errc::timeout);

    CHECK(c.now() - began < 16s);
    c.heal();
    CHECK(first.wait().has_value());
    c.run_for(5s);
    CHECK(t.list(c, "a") == Numbers{1, 2});
  });
}

Numbers numbers_below(int count) {
  Numbers numbers(static_cast<std::size_t>(count));
  std::iota(numbers.begin(), numbers.end(), 0);
  return numbers;
}

TEST_CASE("sharding/send_order: a node that terminates delivers its waiting messages, in order") {
  constexpr int count = 3000;  // more asks than a node keeps open
  for (const unsigned sender : {1U, client}) {
    log_cluster t("postgresql://simulated");
    t.run([&t, sender](simulation::cluster& c) {
      const auto entity = (sender == client ? c[client].client().sharded<Log>("logs").get()
                                            : t.refs.at(sender))["a"];
      (void)t.list(c, "a");

      run_in_actor(c[sender], [entity](casty::actor_context<Go>& ctx) {
        for (int number = 0; number < count; number += 2) {
          (void)ctx.ask<Ask>(entity, number);
          entity.tell(Tell{number + 1});
        }
      });
      c.run_for(1ms);
      c[sender].stop();
      c.run_for(10s);

      const Numbers arrived = t.list(c, "a");
      Numbers expected = numbers_below(count);
      // Nobody waits for these asks, so the end of a client may overtake some of them.
      std::erase_if(expected, [&](int number) {
        return sender == client && number % 2 == 0 && !std::ranges::binary_search(arrived, number);
      });
      CHECK((arrived == expected));
    });
  }
}

TEST_CASE("sharding/send_order: a long burst of pairs is not retried, instead of timing out") {
  constexpr int count = 40'000;
  log_cluster t("postgresql://simulated");
  t.run([&t](simulation::cluster& c) {
    const casty::entity_ref<Log> entity = t.refs.at(0)["a"];
    std::vector<casty::future<int>> replies;
    replies.reserve(count / 2);

    for (int number = 0; number < count; number += 2) {
      replies.push_back(c[0].system().ask<Ask>(entity, number));
      entity.tell(Tell{number + 1});
    }

    CHECK(std::ranges::all_of(replies, [](auto& each) { return each.wait().has_value(); }));
    CHECK((t.list(c, "a") == numbers_below(count)));
    CHECK(t.log.count("alternate with tells") == 1);
  });
}

std::map<errc, int> ends_of_burst(log_cluster& t, simulation::cluster& c, int count,
                                  std::size_t padding) {
  std::vector<casty::future<int>> replies;
  replies.reserve(static_cast<std::size_t>(count));
  for (int number = 0; number < count; ++number) {
    replies.push_back(c[0].system().ask<Ask>(t.refs.at(0)["a"], number, std::string(padding, 'x')));
  }
  std::map<errc, int> ends;
  for (casty::future<int>& each : replies) {
    ++ends[each.wait().error()];
  }
  return ends;
}

TEST_CASE("sharding/send_order: a burst of 20,000 asks waits, and loses nothing") {
  log_cluster t("postgresql://simulated");
  t.run([&t](simulation::cluster& c) {
    CHECK(ends_of_burst(t, c, 20'000, 0) == std::map<errc, int>{{errc{}, 20'000}});
  });
}

TEST_CASE("sharding/send_order: the asks that wait have a limit of 256 MiB") {
  log_cluster t("postgresql://simulated");
  t.hosted.role = "absent";
  t.run([&t](simulation::cluster& c) {
    constexpr std::size_t bytes = (std::size_t{16} << 20U) - 1024;

    for (int round = 0; round < 2; ++round) {
      CHECK(ends_of_burst(t, c, 17, bytes) ==
            std::map<errc, int>{{errc::timeout, 16}, {errc::mailbox_full, 1}});
      c.run_for(1s);
    }
  });
}

TEST_CASE("sharding/send_order: at_most_once fails at once in an outage, and is not retried") {
  log_cluster t("postgresql://simulated");
  t.run([&t](simulation::cluster& c) {
    (void)t.list(c, "a");
    auto plain = t.refs.at(0)["a"].at_most_once();
    SUBCASE("of an entity") {}
    SUBCASE("of all entities") { plain = t.refs.at(0).at_most_once()["a"]; }
    c.set_database(simulation::database_state::down);
    const casty::duration began = c.now();

    CHECK(c[0].system().ask<Ask>(plain, 1).wait().error() == errc::persist_failed);

    CHECK(c.now() - began < 1s);
    c.heal();
    c.run_for(10s);
    CHECK(t.list(c, "a").empty());
  });
}

TEST_CASE("sharding/send_order: the log names a request that casty cannot retry, once") {
  log_cluster t("postgresql://simulated");
  t.run([&t](simulation::cluster& c) {
    const auto ask = [&c](const casty::entity_ref<Log>& entity) {
      CHECK(c[0].system().ask<AskOnce>(entity, std::make_unique<int>(7)).get() == 7);
    };

    ask(t.refs.at(0)["a"].at_most_once());
    CHECK(t.log.count("exactly_once()") == 0);
    ask(t.refs.at(0)["a"]);
    ask(t.refs.at(0)["b"]);

    CHECK(t.log.count("exactly_once()") == 1);
    CHECK(t.log.has_in_field("AskOnce"));
  });
}

}  // namespace

}  // namespace send_order_test
