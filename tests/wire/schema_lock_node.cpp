// A node or a client of one release, for schema_lock_processes.py. It replies to each line of its
// input: to "port" with the port of its gateway, and to "put KEY" and "get KEY" with the result.
//
// usage: schema_lock_node node CONFIG STAGE | client CONFIG | lock [--write] FILE
#include "casty/wire/schema_lock.hpp"

#include <chrono>
#include <exception>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "casty/config/load.hpp"
#include "casty/ddata.hpp"
#include "casty/http.hpp"
#include "wire/schema_lock_releases.hpp"

namespace {

using namespace std::chrono_literals;
using context = casty::entity_context<Order, OrderEvents>;

constexpr int release = CASTY_TESTED_RELEASE;
constexpr int price = 7;
constexpr casty::entity_type<Order> orders("orders");
constexpr casty::entity_type<Tally> snapshots("snapshots");
constexpr casty::entity_type<Tally> replays("replays");

template <class Type>
int cents_of(const Type& value) {
  if constexpr (requires { value.factor; }) {
    return value.cents * value.factor;
  } else if constexpr (requires { value.amount; }) {
    return value.amount;
  } else {
    return static_cast<int>(value.cents);
  }
}

void store(context& ctx, const Store& m, int stage) {
#if CASTY_TESTED_RELEASE == 2
  if (m.uses_additions) {
    if (m.type == "NewMessage") {
      ctx.reminders().once("new", NewMessage{stage}, 1ms);
    } else if (m.type == "NewEvent") {
      ctx.persist(NewEvent{price});
    } else if (m.type == "Became") {
      ctx.persist(Became{Status::queued});
    } else {
      ctx.persist(Chose{"card"});
    }
    return;
  }
#endif
  if (m.type == "Charge") {
    ctx.call(Charge{stage});
  } else if (m.type == "Ring") {
    ctx.reminders().once("ring", Ring{stage}, 1ms);
  } else if (m.type == "Shrinks") {
    ctx.reminders().once("shrinks", Shrinks{stage}, 1ms);
  } else if (m.type == "Deliver") {
    ctx.outbox().tell<Deliver>(orders[ctx.id()], stage);
  } else if (m.type == "Extended") {
    ctx.persist(Extended{price});
  } else if (m.type == "Became") {
    ctx.persist(Became{Status::open});
  } else if (m.type == "Chose") {
    ctx.persist(Chose{1});
  } else if (m.type == "Upcasted") {
    ctx.persist(Upcasted{price});
  } else {
    ctx.persist(Kept{price});
  }
}

template <class Request>
casty::reply_of<Request> echo(const Request& request) {
  return {cents_of(request)};
}
template <class Event>
void add(State& state, const Event& event) {
  state.cents += cents_of(event);
}

// Keeps a stored message open until the next process runs, without a dependence on time.
void require_later_stage(int stored_at, int stage) {
  if (stored_at == stage) {
    throw std::runtime_error("this work is left to the next process");
  }
}
template <class Message>
auto finish(int stage) {
  return [stage](context& ctx, const Message& m) {
    require_later_stage(m.stage, stage);
    ctx.persist(Kept{price});
  };
}

casty::entity_behavior<Order> order(int stage) {
  auto events = casty::on_event<OrderEvents>(
#if CASTY_TESTED_RELEASE == 2
      &add<NewEvent>,
#endif
      &add<Extended>, &add<Upcasted>, &add<Kept>,
      [](State& s, const Became& e) { s = {price, e.status}; },
      [](State& s, const Chose& /*e*/) { s.cents += price; });
  auto commands = casty::on_command<Order>(
#if CASTY_TESTED_RELEASE == 2
      finish<NewMessage>(stage),
#endif
      finish<Ring>(stage), finish<Deliver>(stage), finish<Shrinks>(stage), &echo<Gains>,
      &echo<Loses>, &echo<Widens>, &echo<Keeps>, &echo<Defaulted>, &echo<Required>, &echo<Reworded>,
      [stage](context& ctx, const Store& m) { store(ctx, m, stage); },
      [](const State& s, const Get& /*m*/) { return s; },
      [](context& ctx, const casty::answered<Charge>& /*m*/) { ctx.persist(Kept{price}); });
  const auto charge = [stage](const Charge& call, const std::string& /*key*/) {
    require_later_stage(call.stage, stage);
    return true;
  };
  return casty::behaviors::entity(State{}, events, commands, casty::perform<Charge>(charge));
}

template <class Total>
casty::entity_behavior<Tally> tally(int weight) {
  return casty::behaviors::entity(
      Total{}, casty::on_event<Kept>([weight](Total& s, Kept e) { s.cents += weight * e.cents; }),
      casty::on_command<Tally>(
          [](casty::entity_context<Tally, Kept>& ctx, const Total& s, const Add& m) {
            for (int left = m.events; left > 0; --left) {
              ctx.persist(Kept{1});
            }
            return s.cents;
          }));
}

int serve(casty::actor_system& system, casty::clustered_actor_system* node) {
  casty::http_gateway api(system);
  api.expose<Store, Get, Gains, Loses, Widens, Keeps, Defaulted>(orders,
                                                                 {.applies_defaults = true});
  api.expose<Required, Reworded>(orders);
  api.expose<Add>(snapshots);
  api.expose<Add>(replays);
  for (std::string command, key; std::cin >> command; std::cout << '\n' << std::flush) {
    if (command == "port") {
      std::cout << api.port();
      continue;
    }
    std::cin >> key;
    try {
      const auto values = node->distributed(node->storage()).map<std::string, Value>("values");
      if (command == "put") {
        (void)values.put(key, Value{price}).get();
      }
      std::cout << values.get(key).get().value_or(Value{}).cents;
    } catch (const casty::error& failure) {
      std::cout << to_string(failure.code());
    }
  }
  return 0;
}

int run(const std::vector<std::string>& words) {
  const auto config = casty::load_config(words.at(1));
  if (words.at(0) == "client") {
    casty::cluster_client client(config);
    return serve(client, nullptr);
  }
  casty::clustered_actor_system node(casty::cluster_options_of(config));
  node.host(orders, order(std::stoi(words.at(2))), {.num_shards = 2, .replay_version = "1"});
  // Without its events, an entity must read the snapshot of the other release.
  const casty::snapshot_policy only_snapshots{.events = 1, .keep = 1, .deletes_events = true};
  node.host(snapshots, tally<Sum>(1), {.num_shards = 1, .snapshots = only_snapshots});
  node.host(replays, tally<Kept>(release),
            {.num_shards = 1, .replay_version = std::to_string(release)});
  return serve(node, &node);
}

}  // namespace

int main(int count, char** words) try {
  const std::vector<std::string> given(words + 1, words + count);
  return given.at(0) == "lock" ? check_schemas(count - 1, words + 1) : run(given);
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
