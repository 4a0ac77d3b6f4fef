#include "support/accepted_work.hpp"

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/routers.hpp"

namespace accepted_work {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

// Only a `send` goes to the stations whose mailboxes have a capacity.
enum class station : std::uint8_t { actor, entity, outbox, pool, narrow_actor, narrow_entity };
constexpr std::uint64_t stations = 6;
constexpr std::uint64_t unbounded_stations = 3;

/// The last station is the next one.
struct Hop {
  std::vector<station> route;
};
struct Credit {
  casty::reply_to<casty::done> reply_to;
};
struct Pay {};
struct Read {
  casty::reply_to<std::int64_t> reply_to;
};
struct Relay : casty::protocol<Hop, Pay, Credit, Read> {};
struct Counted {};

namespace {

constexpr casty::entity_type<Relay> relays("relays");
constexpr casty::entity_type<Hop> narrow_relays("narrow_relays");
constexpr casty::spawn_options narrow{.mailbox = {.capacity = 2}};
constexpr std::uint64_t entities = 3;

struct node_refs {
  casty::sharded_ref<Relay> relays;
  casty::sharded_ref<Hop> narrow_relays;
  std::map<station, casty::actor_ref<Hop>> actors = {};
};

struct world {
  [[nodiscard]] std::string any_id() { return std::to_string(next_id++ % entities); }

  void tell(unsigned node, Hop message) {
    const station next = message.route.back();
    message.route.pop_back();
    const node_refs& own = refs.at(node);
    if (next == station::actor) {
      own.actors.at(next).tell(std::move(message));
    } else if (next == station::entity) {
      own.relays[any_id()].tell(std::move(message));
    } else {
      own.relays[any_id()].tell(Pay{});
    }
  }
  [[nodiscard]] casty::pending_send send(unsigned node, Hop message) {
    const station next = message.route.back();
    message.route.pop_back();
    const node_refs& own = refs.at(node);
    return next == station::narrow_entity
               ? own.narrow_relays[any_id()].send<Hop>(std::move(message.route))
               : own.actors.at(next).send<Hop>(std::move(message.route));
  }

  std::map<unsigned, node_refs> refs;  // by node
  std::uint64_t next_id = 0;
  std::int64_t accepted = 0;
  std::int64_t handled = 0;
  std::int64_t in_doubt = 0;  // sends that have failed, and may still arrive
  std::int64_t counted_as_lost = 0;
  std::int64_t payments = 0;
  bool is_closed = true;  // the handler of `Credit` returns an error
};

bool needs_send(station next) { return static_cast<std::uint64_t>(next) >= unbounded_stations; }

casty::task<void> pass_on(world* all, unsigned node, Hop message) {
  if (!needs_send(message.route.back())) {
    ++all->accepted;
    all->tell(node, std::move(message));
    co_return;
  }
  ++all->in_doubt;
  try {
    auto sending = all->send(node, std::move(message));
    co_await sending;
    --all->in_doubt;
    ++all->accepted;
  } catch (const casty::error&) {
    co_return;
  }
}

casty::behavior<Hop> slow_station(world& all, unsigned node) {
  return behaviors::receive<Hop>(
      [&all, node](casty::actor_context<Hop>& ctx, Hop m) -> casty::task<void> {
        co_await ctx.sleep(3ms);
        ++all.handled;
        if (!m.route.empty()) {
          auto passing = pass_on(&all, node, std::move(m));
          co_await passing;
        }
      });
}

void end_hop_in_entity(world& all, unsigned node, Hop message) {
  ++all.handled;
  if (message.route.empty()) {
    return;
  }
  if (needs_send(message.route.back())) {  // an entity cannot wait
    message.route.push_back(station::actor);
  }
  ++all.accepted;
  all.tell(node, std::move(message));
}

casty::entity_behavior<Relay> relay(world& all, unsigned node) {
  using context = casty::entity_context<Relay, Counted>;
  return behaviors::entity(
      std::int64_t{0}, casty::on_event<Counted>([](std::int64_t& sum, Counted /*e*/) { ++sum; }),
      casty::on_command<Relay>(
          [&all, node](context& ctx, const Hop& m) {
            // The next hop then begins after a time in which no actor of the node runs.
            if (m.route.size() % 2 == 1) {
              ctx.persist(Counted{});
            }
            ctx.after_commit([&all, node, m] { end_hop_in_entity(all, node, m); });
          },
          [&all](context& ctx, Pay /*m*/) {
            ctx.outbox().tell<Credit>(relays["bank"]);
            ctx.after_commit([&all] {
              ++all.handled;
              ++all.payments;
            });
          },
          [&all](context& ctx, const Credit& /*m*/) -> casty::result<casty::done> {
            if (all.is_closed) {
              return casty::error(casty::errc::unavailable, "the books are closed");
            }
            ctx.persist(Counted{});
            return casty::done{};
          },
          [](std::int64_t sum, const Read& /*m*/) { return sum; }));
}

void start_node(simulation::node& node, world& all) {
  casty::clustered_actor_system& system = node.system();
  const unsigned own = node.number();
  const auto narrow_relay = [&all, own](const std::string& /*id*/) {
    return slow_station(all, own);
  };
  node_refs made{
      system.host(relays, relay(all, own), {.num_shards = 4}),
      system.spawn(behaviors::sharded(narrow_relay, {.num_shards = 4, .mailbox = narrow.mailbox}),
                   narrow_relays)};
  made.actors.emplace(station::actor, system.spawn(slow_station(all, own)));
  made.actors.emplace(station::narrow_actor, system.spawn(slow_station(all, own), narrow));
  made.actors.emplace(
      station::pool, system.spawn(behaviors::pool(2, slow_station(all, own), {.routees = narrow})));
  all.refs.insert_or_assign(own, std::move(made));
  system.started();
}

// Sends between narrow entities could wait for each other until their time limit, so a route has at
// most one of them, and an unbounded actor behind it.
Hop random_hop(const simulation::cluster& nodes) {
  Hop made;
  for (std::uint64_t length = nodes.below(6); made.route.size() < length;) {
    const auto next = static_cast<station>(nodes.below(stations));
    if (needs_send(next) && !made.route.empty()) {
      made.route.push_back(station::actor);
    }
    made.route.push_back(next);
  }
  return made;
}

casty::duration random_time(const simulation::cluster& nodes, std::uint64_t milliseconds_max) {
  return casty::duration::milliseconds(static_cast<std::int64_t>(nodes.below(milliseconds_max)));
}

// Shards keep their messages while they start, and no actor has work in that time. A restart and a
// slow disk make it longer.
void age(simulation::cluster& nodes) {
  nodes.run_for(random_time(nodes, 4000));
  if (nodes.below(2) == 0) {
    simulation::node& restarted = nodes[static_cast<unsigned>(nodes.below(nodes.size()))];
    restarted.stop();
    restarted.start();
    // A node that has not joined when the others leave has no cluster, and must lose its messages.
    const auto has_joined = [&] { return restarted.system().members().size() == nodes.size(); };
    nodes.check("the node joins again", nodes.run_until(has_joined, 1min));
    nodes.run_for(random_time(nodes, 1000));
  }
  if (nodes.below(2) == 0) {
    for (unsigned node = 0; node < nodes.size(); ++node) {
      nodes[node].set_disk_delay(random_time(nodes, 50));
    }
  }
}

void run_scenario(simulation::cluster& nodes, world& all) {
  age(nodes);
  for (unsigned node = 0; node < nodes.size(); ++node) {
    for (int count = 0; count < 30; ++count) {
      ++all.accepted;
      all.refs.at(node).actors.at(station::actor).tell(random_hop(nodes));
    }
  }
  nodes.run_for(random_time(nodes, 200));
  const bool is_hurried = nodes.below(4) == 0;
  bool has_finished = true;
  const std::uint64_t first = nodes.below(nodes.size());
  for (unsigned count = 0; count < nodes.size(); ++count) {
    simulation::node& next = nodes[static_cast<unsigned>((first + count) % nodes.size())];
    has_finished = next.system().terminate(is_hurried ? 20ms : 60s) && has_finished;
    next.stop();
  }

  const std::int64_t missing = all.accepted - all.handled;
  nodes.check("each accepted message is handled or counted", missing <= all.counted_as_lost);
  nodes.check("no message is handled twice", -missing <= all.in_doubt);
  nodes.check("a loss makes terminate() return false", all.counted_as_lost == 0 || !has_finished);
  nodes.check("a termination with enough time loses nothing", is_hurried || has_finished);
  if (all.counted_as_lost != 0) {
    nodes.reached("a counted loss");
  }
  if (is_hurried) {
    return;  // a payment may be stored without its `after_commit`
  }
  all.is_closed = false;
  for (unsigned node = 0; node < nodes.size(); ++node) {
    nodes[node].start();
  }
  nodes.run_for(2min);
  nodes.check("each delivery is applied once",
              nodes[0].system().ask<Read>(relays["bank"]).within(1min).get() == all.payments);
}

}  // namespace

}  // namespace accepted_work

casty::simulation::report support::run_accepted_work(std::uint64_t seed) {
  using namespace accepted_work;
  world* current = nullptr;
  simulation::options options{.seed = seed, .nodes = static_cast<unsigned>(1 + (seed % 3))};
  options.node.storage = "sqlite:events";
  options.node.log = casty::log_level::warning;
  options.node.log_to = [&current](const casty::log_line& line) {
    for (const casty::log_field& each : line.fields) {
      if (each.key == "lost_messages" && line.text.starts_with("the system has terminated")) {
        current->counted_as_lost += static_cast<std::int64_t>(each.value.natural());
      }
    }
  };
  const auto start = [&current](simulation::node& node, world& all) {
    current = &all;
    start_node(node, all);
  };
  return simulation::run<world>(options, start, run_scenario);
}
