// Measures messages and asks to an entity, beside those to a plain actor: to sharded and hosted
// entities on the same node, and to sharded ones on another node. Also measures an ask and a `put`
// of a client, beside a member without shards.
#include <algorithm>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/ddata.hpp"
#include "casty/persistence.hpp"
#include "support/meter.hpp"
#include "support/other_process.hpp"

struct Item {
  std::int64_t value;
};
struct Get {
  std::int64_t number;
  casty::reply_to<std::int64_t> reply;
};
struct Sink : casty::protocol<Item, Get> {};
struct Stored {};

namespace {

namespace behaviors = casty::behaviors;

struct flood {
  std::int64_t left = 0;  // items not yet received
  bench::lap lap;
};

casty::behavior<Sink> sink(flood& items) {
  return behaviors::receive<Sink>(
      [&items](Item) {
        if (--items.left == 0) {
          items.lap.end();
        }
        return behaviors::same;
      },
      [](const Get& m) {
        m.reply.tell(m.number + 1);
        return behaviors::same;
      });
}

// No command stores an event, so the time is that of the way to the entity and back.
auto hosted_sink(flood& items) {
  return behaviors::entity(std::int64_t{0},
                           casty::on_event<Stored>([](std::int64_t&, const Stored&) {}),
                           casty::on_command<Sink>(
                               [&items](const Item&) {
                                 if (--items.left == 0) {
                                   items.lap.end();
                                 }
                               },
                               [](const Get& m) { return m.number + 1; }));
}

struct Start {
  std::int64_t count;
  casty::reply_to<bench::cost> reply;
};
struct Next {
  std::int64_t left;
};
struct Client : casty::protocol<Start, Next> {};

// Sends one item per turn, and a message to itself.
template <class Ref>
casty::behavior<Client> sender(flood& items, Ref to) {
  return behaviors::receive<Client>(
      [&items](casty::actor_context<Client>& ctx, const Start& m) {
        items.left = m.count;
        items.lap.begin(m.reply);
        ctx.self().tell(Next{m.count});
        return behaviors::same;
      },
      [to](casty::actor_context<Client>& ctx, Next m) {
        to.tell(Item{1});
        if (m.left > 1) {
          ctx.self().tell(Next{m.left - 1});
        }
        return behaviors::same;
      });
}

template <class Ref>
casty::behavior<Client> asker(flood& items, Ref to) {
  return behaviors::receive<Client>(
      [&items, to](casty::actor_context<Client>& ctx,
                   Start m) -> casty::task<casty::behavior<Client>> {
        items.lap.begin(m.reply);
        for (std::int64_t number = 0; number < m.count; ++number) {
          (void)co_await ctx.ask<Get>(to, number);
        }
        items.lap.end();
        co_return behaviors::same;
      },
      behaviors::ignore<Next>);
}

// A cluster of one node.
casty::cluster_options node_options() {
  casty::cluster_options options;
  options.name = "bench";
  options.roles = {"worker"};
  options.required_quorum = 1;
  options.workers = 1;
  options.log = casty::log_level::warning;
  return options;
}

enum class operation : std::uint8_t { tell, ask };
enum class entity_form : std::uint8_t { sharded, hosted };

casty::entity_ref<Sink> start_entity(casty::clustered_actor_system& node, flood& items,
                                     entity_form form) {
  static constexpr casty::entity_type<Sink> sinks("sinks");
  const casty::sharded_ref<Sink> entities =
      form == entity_form::hosted
          ? node.host(sinks, hosted_sink(items))
          : node.spawn(behaviors::sharded([&items](const std::string&) { return sink(items); }),
                       "sinks");
  node.started();
  (void)node.ask<Get>(entities["one"], 1).within(bench::timeout_max).get();
  return entities["one"];
}

double median(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

// Runs to a plain actor and to the entity alternate on one node, so a change of the machine's speed
// affects both. The counter `over_plain` is the median of the ratios of these pairs.
void beside_plain_actor(benchmark::State& state, operation measured, entity_form form) {
  const int pairs = bench::is_tiny() ? 1 : 5;
  const std::int64_t count = bench::is_tiny() ? 100 : 20'000;
  const std::int64_t plain_count = 5 * count;  // so that both runs take a similar time

  flood items;
  casty::cluster_options options = node_options();
  options.workers = static_cast<unsigned>(state.range(0));
  options.storage = "memory";
  casty::clustered_actor_system node(options);
  const auto client_of = [&](const auto& to) {
    return node.spawn(measured == operation::tell ? sender(items, to) : asker(items, to));
  };
  const auto to_entity = client_of(start_entity(node, items, form));
  const auto to_plain = client_of(node.spawn(sink(items)));
  const auto run = [&](const casty::actor_ref<Client>& client, std::int64_t operations) {
    const bench::cost spent = node.ask<Start>(client, operations).within(bench::timeout_max).get();
    return std::pair(static_cast<double>(spent.nanoseconds) / static_cast<double>(operations),
                     static_cast<double>(spent.allocations) / static_cast<double>(operations));
  };

  // The pools grow, and the actors find their workers.
  (void)run(to_plain, plain_count);
  (void)run(to_entity, count);
  while (state.KeepRunning()) {
    std::vector<double> times;
    std::vector<double> plain_times;
    std::vector<double> ratios;
    std::vector<double> allocations;
    for (int pair = 0; pair < pairs; ++pair) {
      plain_times.push_back(run(to_plain, plain_count).first);
      const auto [time, allocated] = run(to_entity, count);
      times.push_back(time);
      ratios.push_back(time / plain_times.back());
      allocations.push_back(allocated);
    }
    state.SetIterationTime(median(times) * 1e-9);
    state.counters["plain"] = median(plain_times);
    state.counters["over_plain"] = median(ratios);
    state.counters["allocations"] = median(allocations);
  }
}

void on_one_worker_and_two(benchmark::internal::Benchmark* bench) {
  bench::nanoseconds(bench->ArgName("workers")->Arg(1)->Arg(2)->Iterations(1));
}

void tell_sharded(benchmark::State& state) {
  beside_plain_actor(state, operation::tell, entity_form::sharded);
}
BENCHMARK(tell_sharded)->Apply(on_one_worker_and_two);
void ask_sharded(benchmark::State& state) {
  beside_plain_actor(state, operation::ask, entity_form::sharded);
}
BENCHMARK(ask_sharded)->Apply(on_one_worker_and_two);
void tell_hosted(benchmark::State& state) {
  beside_plain_actor(state, operation::tell, entity_form::hosted);
}
BENCHMARK(tell_hosted)->Apply(on_one_worker_and_two);
void ask_hosted(benchmark::State& state) {
  beside_plain_actor(state, operation::ask, entity_form::hosted);
}
BENCHMARK(ask_hosted)->Apply(on_one_worker_and_two);

auto open_entities(casty::clustered_actor_system& node, flood& items) {
  return node.spawn(
      behaviors::sharded([&items](const std::string&) { return sink(items); }, {.role = "host"}),
      "sinks");
}

// The member in another process that has all shards.
bench::other_process start_host() {
  return bench::other_process([](const auto& say) {
    casty::cluster_options options = node_options();
    options.secret = "sesame";
    options.client_secret = "barley";
    options.roles = {"host"};
    static flood items;
    static casty::clustered_actor_system remote(options);
    remote.spawn(sink(items), "other");
    (void)remote.ask<Get>(open_entities(remote, items)["one"], 1).within(bench::timeout_max).get();
    (void)remote.distributed({.role = "host"}).counter("starts").increment().get();
    say(remote.address());
  });
}

casty::clustered_actor_system as_member(const std::string& address) {
  casty::cluster_options options = node_options();
  options.secret = "sesame";
  options.seed_nodes = {address};
  options.required_quorum = 2;
  return casty::clustered_actor_system(options);
}

casty::cluster_client as_client(const std::string& address) {
  return casty::cluster_client({.name = "bench",
                                .seed_nodes = {address},
                                .secret = "barley",
                                .workers = 1,
                                .log = casty::log_level::warning});
}

template <class Connect, class Make>
void measure_remote(benchmark::State& state, const Connect& connect, const Make& make_client) {
  const bench::other_process process = start_host();
  const std::string address = process.hear();
  bench::require(!address.empty(), "the other process does not say its address");
  flood items;
  auto node = connect(address);
  const casty::actor_ref<Client> client = node.spawn(make_client(node, items, address));
  bench::measure(state, 1, 100'000, [&](std::int64_t count) {
    return node.template ask<Start>(client, count).within(bench::timeout_max).get();
  });
}

void ask_remote_actor(benchmark::State& state) {
  measure_remote(state, as_member, [](auto& node, flood& items, const std::string& address) {
    return asker(
        items, node.template lookup<Sink>("/user/other", address).within(bench::timeout_max).get());
  });
}
BENCHMARK(ask_remote_actor)->Apply(bench::nanoseconds);
void ask_remote_entity(benchmark::State& state) {
  measure_remote(state, as_member, [](auto& node, flood& items, const std::string& /*address*/) {
    const casty::entity_ref<Sink> target = open_entities(node, items)["one"];
    (void)node.template ask<Get>(target, 1).within(bench::timeout_max).get();
    return asker(items, target);
  });
}
BENCHMARK(ask_remote_entity)->Apply(bench::nanoseconds);
void ask_of_client(benchmark::State& state) {
  measure_remote(state, as_client, [](auto& node, flood& items, const std::string& /*address*/) {
    return asker(items, node.template sharded<Sink>("sinks").get()["one"]);
  });
}
BENCHMARK(ask_of_client)->Apply(bench::nanoseconds);

casty::behavior<Client> putter(flood& items, const casty::distributed_data& data) {
  const auto map = data.map<std::int64_t, std::int64_t>("map");
  (void)map.put(0, 0).get();
  return behaviors::receive<Client>(
      [&items, map](casty::actor_context<Client>& /*ctx*/,
                    Start m) -> casty::task<casty::behavior<Client>> {
        items.lap.begin(m.reply);
        for (std::int64_t number = 0; number < m.count; ++number) {
          casty::future<bool> stored = map.put(0, number);
          const bool is_new = co_await stored;
          bench::require(!is_new, "the map has lost its key");
        }
        items.lap.end();
        co_return behaviors::same;
      },
      behaviors::ignore<Next>);
}

void put_of_member(benchmark::State& state) {
  measure_remote(state, as_member, [](auto& node, flood& items, const std::string& /*address*/) {
    return putter(items, node.distributed({.role = "host"}));
  });
}
BENCHMARK(put_of_member)->Apply(bench::nanoseconds);
void put_of_client(benchmark::State& state) {
  measure_remote(state, as_client, [](auto& node, flood& items, const std::string& /*address*/) {
    return putter(items, node.distributed().get());
  });
}
BENCHMARK(put_of_client)->Apply(bench::nanoseconds);

}  // namespace
