// Asks through the refs of a hosted type: failovers, timeouts, and their order among tells.
#include "casty/sharding/detail/hosted_ask.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/ask_many.hpp"
#include "casty/simulation.hpp"

namespace hosted_ask_test {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

// It declares a copy constructor that does not compile.
class Boxes {
 public:
  template <class Archive>
  void serialize(Archive& archive) {
    archive(boxes_);
  }

 private:
  std::vector<std::unique_ptr<int>> boxes_;
};

struct Counter;
// It counts only if the counter has the `expected` value, or if that is negative.
struct Add {
  int expected;
  casty::reply_to<int> reply_to;
};
struct Read {
  Boxes boxes;
  casty::reply_to<int> reply_to;
};
struct Introduce {
  casty::entity_ref<Counter> counter;
};
struct Counter : casty::protocol<Add, Read> {};
struct Added {};

struct Tree {
  std::string name;
  std::vector<Tree> children;
};
struct CarryTrees {
  std::map<std::string, Tree> field;
  casty::reply_to<int> reply_to;
};
struct CarryRef {
  casty::entity_ref<Counter> field;
  casty::reply_to<int> reply_to;
};
struct CarryPointer {
  std::unique_ptr<int> field;
  casty::reply_to<int> reply_to;
};
struct CarryBoxes {
  std::vector<Boxes> field;
  casty::reply_to<int> reply_to;
};
struct Constant {
  const casty::reply_to<int> reply_to;
};
static_assert(casty::detail::retried_by_default<CarryTrees>);
static_assert(casty::detail::retried_by_default<CarryRef>);
static_assert(!casty::detail::retried_by_default<CarryPointer>);
static_assert(!casty::detail::retried_by_default<CarryBoxes>);
static_assert(!casty::detail::retried_by_default<Constant>);

namespace {

constexpr casty::entity_type<Counter> counters("counters");
constexpr int always = -1;
constexpr unsigned client = 3;
using Refs = std::map<unsigned, casty::sharded_ref<Counter>>;  // by node

casty::sharded_ref<Counter> host_counters(simulation::node& node,
                                          const casty::entity_options& options = {
                                              .num_shards = 6}) {
  const auto add = [](casty::entity_context<Counter, Added>& ctx, int count, const Add& m) {
    if (m.expected != always && m.expected != count) {
      return count;
    }
    ctx.persist(Added{});
    return count + 1;
  };
  return node.system().host(
      counters,
      behaviors::entity(
          0, casty::on_event<Added>([](int& count, Added /*event*/) { ++count; }),
          casty::on_command<Counter>(add, [](int count, const Read& /*m*/) { return count; })),
      options);
}

// The scenario begins before the cluster has formed. Only the members in `hosts` use the type.
void with_counters(const std::function<void(simulation::cluster&, Refs&)>& scenario,
                   const std::vector<unsigned>& hosts = {0, 1, 2},
                   const std::string& storage = "sqlite:events") {
  const auto start = [&hosts](simulation::node& node, Refs& refs) {
    if (std::ranges::count(hosts, node.number()) != 0) {
      refs.insert_or_assign(node.number(), host_counters(node));
      node.system().started();
    }
  };
  (void)simulation::run<Refs>(
      {.nodes = 4, .length = {}, .node = {.storage = storage}, .clients = 1}, start, scenario);
}

// `ask` adds to the counter with the given number. Node 2 dies amid these asks.
template <class Ask>
void check_failover(simulation::cluster& c, const Ask& ask) {
  constexpr int count = 40;
  std::vector<decltype(ask(0))> replies;
  for (int number = 0; number < count; ++number) {
    replies.push_back(ask(number));
    c.run_for(1ms);
    if (number == count / 2) {
      c[2].kill();
    }
  }
  for (int number = 0; number < count; ++number) {
    CHECK(replies[number].wait().has_value());
    CHECK(c[0].system().ask<Add>(counters[std::to_string(number)], always).get() == 2);
  }
}

TEST_CASE("sharding/detail/hosted_ask: an ask counts once in a failover, through each ref") {
  with_counters([](simulation::cluster& c, Refs& refs) {
    c.run_for(10s);
    auto& node = c[0].system();
    const auto ref_to = [&](int id) { return refs.at(0)[std::to_string(id)]; };

    SUBCASE("fields") {
      check_failover(c, [&](int id) { return node.ask<Add>(ref_to(id), always); });
    }
    SUBCASE("a lambda") {
      check_failover(c, [&](int id) {
        return node.ask(ref_to(id), [](auto reply) { return Add{always, reply}; });
      });
    }
    SUBCASE("an envelope") {
      check_failover(c, [&](int id) {
        return node.ask(refs.at(0), [id](auto reply) {
          return casty::shard_envelope{std::to_string(id), Add{always, reply}};
        });
      });
    }
    SUBCASE("ask_all") {
      check_failover(c, [&](int id) { return node.ask_all<Add>(std::vector{ref_to(id)}, always); });
    }
    SUBCASE("a client") {
      const auto opened = c[client].client().sharded<Counter>("counters").get();
      check_failover(c, [&](int id) {
        return c[client].client().ask<Add>(opened[std::to_string(id)], always);
      });
    }
  });
}

TEST_CASE("sharding/detail/hosted_ask: a ref keeps its guarantee on another node") {
  std::vector<casty::entity_ref<Counter>> received;
  with_counters([&](simulation::cluster& c, Refs& refs) {
    c.run_for(10s);
    const auto keep = [&received](const Introduce& m) {
      received.push_back(m.counter);
      return behaviors::same;
    };
    (void)c[0].system().spawn(behaviors::receive<Introduce>(keep), "keeper");
    const auto keeper = c[1].system().lookup<Introduce>("/user/keeper", c[0].address()).get();
    for (int id = 0; id < 40; ++id) {
      keeper.tell(Introduce{refs.at(1)[std::to_string(id)]});
    }
    c.run_for(1s);

    check_failover(c, [&](int id) { return c[0].system().ask<Add>(received.at(id), always); });
  });
}

TEST_CASE("sharding/detail/hosted_ask: an early client learns the form from any leader") {
  for (const unsigned host : {0U, 1U, 2U}) {
    const auto scenario = [host](simulation::cluster& c, Refs& /*refs*/) {
      c.run_for(10s);
      auto opening = c[client].client().sharded<Counter>("counters");
      (void)host_counters(c[host]);
      const auto opened = opening.get();
      c.run_for(5s);

      c[host].kill();
      auto reply = c[client].client().ask<Add>(opened["a"], always);
      c.run_for(6s);
      (void)host_counters(c[(host + 1) % 3]);

      CHECK(reply.get() == 1);
    };
    with_counters(scenario, {}, "postgresql://simulated");
  }
}

TEST_CASE("sharding/detail/hosted_ask: a client learns a form that reaches the leader late") {
  constexpr unsigned members = 7;  // gossip can then take longer than the allocation of the shards
  for (unsigned host = 0; host < members; ++host) {
    const auto scenario = [host](simulation::cluster& c) {
      c.run_for(8s + (host * 37ms));  // varies the time until the next round of gossip
      auto opening = c[members].client().sharded<Counter>("counters");

      (void)host_counters(c[host], {.num_shards = 2});
      (void)opening.get();
      c.run_for(8s);

      casty::detail::hosted_flag is_hosted;
      casty::detail::share_hosted_flag(casty::detail::services_of(c[members].system()), "counters",
                                       is_hosted);
      CHECK(is_hosted->load());
    };
    const simulation::options options{.seed = host,
                                      .nodes = members + 1,
                                      .length = {},
                                      .node = {.storage = "postgresql://simulated"},
                                      .clients = 1};
    (void)simulation::run(options, [](simulation::node& /*node*/) {}, scenario);
  }
}

TEST_CASE("sharding/detail/hosted_ask: within shortens and extends the deadline") {
  const auto scenario = [](simulation::cluster& c, Refs& /*refs*/) {
    const auto hosted = host_counters(c[0], {.num_shards = 1, .role = "absent"});
    const auto check_timeout = [&c](casty::future<int> reply, casty::duration expected) {
      const casty::duration began = c.now();
      CHECK(reply.wait().error() == casty::errc::timeout);
      CHECK((c.now() > began + expected - 500ms && c.now() < began + expected + 500ms));
    };

    check_timeout(c[0].system().ask<Add>(hosted["a"], always), 15s);
    check_timeout(c[0].system().ask<Add>(hosted["a"], always).within(1s), 1s);
    check_timeout(c[0].system().ask<Add>(hosted["a"], always).within(40s), 40s);
    check_timeout(c[0].system().ask<Add>(counters["a"], always).within(40s), 40s);
  };
  with_counters(scenario, {});
}

TEST_CASE("sharding/detail/hosted_ask: asks and tells keep their order while the asks wait") {
  with_counters([](simulation::cluster& c, Refs& refs) {
    const auto check_order = [&](unsigned node, const std::string& id, int count) {
      const auto counter = refs.at(node)[id];
      for (int expected = 0; expected < count; expected += 2) {
        (void)c[node].system().ask<Add>(counter, expected);
        counter.tell(Add{expected + 1, casty::ignored});
      }
      CHECK(c[node].system().ask<Read>(counter, Boxes()).within(30s).get() == count);
    };

    check_order(0, "before the first owner", 20);
    c.run_for(10s);
    check_order(1, "more than a sender keeps open", 2200);
  });
}

TEST_CASE("sharding/detail/hosted_ask: a failed host leaves a type of behaviors::sharded plain") {
  const auto scenario = [](simulation::cluster& c, Refs& /*refs*/) {
    const auto without_events = [](const std::string& /*id*/) {
      return behaviors::receive<Counter>([](const Add& /*m*/) { return 7; },
                                         [](const Read& /*m*/) { return 7; });
    };

    CHECK_THROWS(host_counters(c[0], {.commands_per_write = 0}));
    (void)c[0].system().spawn(behaviors::sharded(without_events, {.num_shards = 1}), counters);
    CHECK_THROWS(host_counters(c[0]));
    c.run_for(10s);

    const auto opened = c[client].client().sharded<Counter>("counters").get();
    CHECK(c[client].client().ask<Add>(opened["a"], always).get() == 7);
  };
  with_counters(scenario, {}, "postgresql://simulated");
}

TEST_CASE("simulation/node: nodes with a storage form one cluster without seed_nodes") {
  for (const char* const storage : {"sqlite:events", "postgresql://simulated", "memory"}) {
    const auto scenario = [](simulation::cluster& c, Refs& /*refs*/) {
      for (int node = 0; node < 4; ++node) {
        CHECK(c[node].system().ask<Add>(counters["a"], always).get() == node + 1);
      }
    };
    with_counters(scenario, {0, 1, 2}, storage);
  }
}

}  // namespace

}  // namespace hosted_ask_test
