// The end of entities: with children, on their own request, and without a member lease.
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace shard_entities_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;

struct Order {
  bool is_last;
  casty::reply_to<int> reply_to;
};

struct Shops {
  std::map<unsigned, casty::sharded_ref<Order>> shops;
  unsigned starts = 0;
};

casty::task<casty::behavior<Order>> serve(casty::actor_context<Order>& ctx, Order m) {
  co_await ctx.sleep(duration::milliseconds(20));
  m.reply_to.tell(1);
  co_return behaviors::same;
}

// The last of `depth` descendants replies.
casty::behavior<Order> shop(unsigned depth, bool is_entity) {
  if (depth == 0) {
    return behaviors::receive<Order>(
        [](casty::actor_context<Order>& ctx, Order&& m) { return serve(ctx, std::move(m)); });
  }
  return behaviors::setup<Order>([=](casty::actor_context<Order>& own) {
    return behaviors::receive<Order>([is_entity, child = own.spawn(shop(depth - 1, false))](
                                         casty::actor_context<Order>& ctx, Order&& m) {
      if (is_entity && m.is_last) {
        casty::passivate(ctx);
      }
      child.tell(std::move(m));
      return behaviors::same;
    });
  });
}

auto shops_with(bool is_remembered, std::uint32_t num_shards) {
  return [=](simulation::node& node, Shops& state) {
    const auto entity = [&state](const std::string& /*id*/) {
      ++state.starts;
      return shop(2, true);
    };
    casty::sharding_options options{.num_shards = num_shards};
    if (is_remembered) {
      options.remember_in = node.shared_journal("shops");
    }
    state.shops.insert_or_assign(node.number(),
                                 node.system().spawn(behaviors::sharded(entity, options), "shops"));
  };
}

std::vector<casty::future<int>> order(simulation::cluster& c, Shops& state, unsigned count,
                                      unsigned shops, bool is_last = false) {
  std::vector<casty::future<int>> replies;
  replies.reserve(count);
  for (unsigned each = 0; each < count; ++each) {
    replies.push_back(
        c[0].system().ask<Order>(state.shops.at(0)[std::to_string(each % shops)], is_last));
  }
  return replies;
}

unsigned failures_of(std::vector<casty::future<int>> replies) {
  unsigned failures = 0;
  for (auto& each : replies) {
    failures += each.wait().has_value() ? 0U : 1U;
  }
  return failures;
}

void restart_all(simulation::cluster& c, Shops& state) {
  c.run_for(duration::seconds(1));
  for (unsigned each = 0; each < 3; ++each) {
    c[each].kill();
  }
  state.starts = 0;
  c.heal();
  c.run_for(duration::seconds(5));
}

TEST_CASE("sharding/shard_entities: a leave waits for the descendants of entities") {
  support::on_formed_clusters<Shops>(3, shops_with(false, 6), [](simulation::cluster& c, Shops& s) {
    auto replies = order(c, s, 120, 12);
    c.run_for(duration::milliseconds(50));

    c[1].stop();

    CHECK(failures_of(std::move(replies)) == 0);
  });
}

TEST_CASE(
    "sharding/shard_entities: a passivated entity ends after its children, and is forgotten") {
  support::on_formed_clusters<Shops>(3, shops_with(true, 6), [](simulation::cluster& c, Shops& s) {
    CHECK(failures_of(order(c, s, 10, 10)) == 0);
    CHECK(failures_of(order(c, s, 10, 10, true)) == 0);

    restart_all(c, s);

    CHECK(s.starts == 0);
  });
}

TEST_CASE("sharding/shard_entities: a later message keeps an entity that has asked to stop") {
  support::on_formed_clusters<Shops>(3, shops_with(true, 1), [](simulation::cluster& c, Shops& s) {
    CHECK(failures_of(order(c, s, 1, 1)) == 0);
    auto busy = order(c, s, 10, 1, true);
    c.run_for(duration::milliseconds(100));
    CHECK(failures_of(order(c, s, 1, 1)) == 0);

    restart_all(c, s);

    CHECK(s.starts == 1);
  });
}

TEST_CASE("sharding/shard_entities: the ids of many new entities share their commits") {
  (void)simulation::run<Shops>(
      support::three_founders(1), shops_with(true, 1), [](simulation::cluster& c, Shops& s) {
        c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(5));
        CHECK(failures_of(order(c, s, 1, 1)) == 0);
        c.set_database(simulation::database_state::slow);  // 0.1 s for a commit

        CHECK(failures_of(order(c, s, 1000, 1000)) == 0);

        restart_all(c, s);
        CHECK(s.starts == 1000);
      });
}

struct Tick {};
struct Ticks {
  std::vector<std::pair<unsigned, unsigned>> by_node_and_start;
  unsigned starts = 0;
};

casty::behavior<Tick> ticker(unsigned node, Ticks& ticks) {
  return behaviors::setup<Tick>([node, &ticks](casty::actor_context<Tick>& ctx) {
    ctx.timers().every("tick", Tick{}, duration::milliseconds(50));
    return behaviors::receive<Tick>([node, start = ++ticks.starts, &ticks](Tick /*tick*/) {
      ticks.by_node_and_start.emplace_back(node, start);
      return behaviors::same;
    });
  });
}

void pause_the_ticker(simulation::cluster& c, Ticks& ticks) {
  c.run_for(duration::seconds(1));
  const auto [owner, first] = ticks.by_node_and_start.back();
  c[owner].pause();
  c.run_for(duration::seconds(15));
  REQUIRE(ticks.by_node_and_start.back().first != owner);
  ticks.by_node_and_start.clear();

  c[owner].resume();
  c.run_for(duration::seconds(1));

  for (const auto& [node, start] : ticks.by_node_and_start) {
    CHECK(start != first);
  }
}

TEST_CASE("sharding/shard_entities: a singleton handles no timer after a long pause") {
  const auto program = [](simulation::node& node, Ticks& ticks) {
    const auto make = [&ticks, number = node.number()] { return ticker(number, ticks); };
    (void)node.system().spawn(behaviors::singleton(make), "clock");
  };
  support::on_formed_clusters<Ticks>(3, program, pause_the_ticker);
}

TEST_CASE("sharding/shard_entities: a remembered entity handles no timer after a long pause") {
  const auto program = [](simulation::node& node, Ticks& ticks) {
    const auto make = [&ticks, number = node.number()](const std::string& /*id*/) {
      return ticker(number, ticks);
    };
    const casty::sharding_options options{.num_shards = 1,
                                          .remember_in = node.shared_journal("timers")};
    node.system().spawn(behaviors::sharded(make, options), "timers")["one"].tell(Tick{});
  };
  support::on_formed_clusters<Ticks>(3, program, pause_the_ticker);
}

}  // namespace shard_entities_test
