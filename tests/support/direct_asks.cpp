#include "support/direct_asks.hpp"

#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "support/simulated_members.hpp"

namespace direct_asks {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

using Numbers = std::vector<std::uint64_t>;
struct Ask {
  std::uint64_t number;
  casty::reply_to<std::uint64_t> reply_to;
};
struct Tell {
  std::uint64_t number;
};
struct List {
  casty::reply_to<Numbers> reply_to;
};
struct Log : casty::protocol<Ask, Tell, List> {};
struct Appended {
  std::uint64_t number;
};
struct Go {};

namespace {

constexpr casty::entity_type<Log> logs("logs");
constexpr std::uint64_t entities = 6;

enum class fate : std::uint8_t { told, unknown, acknowledged };

struct sent_message {
  unsigned writer;
  fate end;
};

struct world {
  std::map<unsigned, casty::sharded_ref<Log>> refs;  // by node
  std::vector<sent_message> sent;                    // by their numbers
  unsigned writers = 0;
  bool has_wrong_reply = false;
  bool is_open = true;
};

casty::entity_behavior<Log> log_entity() {
  using context = casty::entity_context<Log, Appended>;
  return behaviors::entity(Numbers(), casty::on_event<Appended>([](Numbers& all, Appended e) {
                             all.push_back(e.number);
                           }),
                           casty::on_command<Log>(
                               [](context& ctx, const Ask& m) {
                                 ctx.persist(Appended{m.number});
                                 return m.number;
                               },
                               [](context& ctx, Tell m) { ctx.persist(Appended{m.number}); },
                               [](const Numbers& all, const List& /*m*/) { return all; }));
}

// Sends up to three messages to one entity, with short pauses, and then awaits the replies.
casty::task<void> write_burst(casty::actor_context<Go>* ctx, const simulation::node* node,
                              world* state, unsigned writer) {
  const std::string id = std::to_string(node->random() % entities);
  const casty::entity_ref<Log> entity = state->refs.at(node->number())[id];
  std::vector<std::pair<std::uint64_t, casty::pending<std::uint64_t>>> asks;
  for (std::uint64_t left = 1 + (node->random() % 3); left != 0; --left) {
    const std::uint64_t number = state->sent.size();
    if (asks.empty() || node->random() % 2 == 0) {
      state->sent.push_back({writer, fate::unknown});
      asks.emplace_back(number, ctx->ask<Ask>(entity, number));
    } else {
      state->sent.push_back({writer, fate::told});
      entity.tell(Tell{number});
    }
    auto pause = ctx->sleep(std::chrono::milliseconds(node->random() % 20));
    co_await pause;
  }
  for (auto& each : asks) {
    auto asking = std::move(each.second).outcome();
    const casty::result<std::uint64_t> reply = co_await asking;
    if (reply) {
      state->sent[each.first].end = fate::acknowledged;
      state->has_wrong_reply = state->has_wrong_reply || *reply != each.first;
    }
  }
}

casty::task<casty::behavior<Go>> write_bursts(casty::actor_context<Go>* ctx,
                                              const simulation::node* node, world* state,
                                              unsigned writer) {
  while (state->is_open) {
    auto writing = write_burst(ctx, node, state, writer);
    co_await writing;
  }
  co_return behaviors::stopped;
}

void start(simulation::node& node, world& state) {
  state.refs.insert_or_assign(node.number(),
                              node.system().host(logs, log_entity(), {.num_shards = 3}));
  for (int count = 0; count < 2; ++count) {
    const auto write = [&node, &state, writer = state.writers++](casty::actor_context<Go>& ctx,
                                                                 Go /*m*/) {
      return write_bursts(&ctx, &node, &state, writer);
    };
    node.system().spawn(behaviors::receive<Go>(write)).tell(Go{});
  }
}

// An ask with an unknown outcome may still be applied after later messages.
void check_logs(simulation::cluster& c, const world& state) {
  std::set<std::uint64_t> applied;
  for (std::uint64_t id = 0; id < entities; ++id) {
    std::map<unsigned, std::uint64_t> last_of_writer;
    for (const std::uint64_t number :
         c[0].system().ask<List>(logs[std::to_string(id)].exactly_once(60s)).get()) {
      c.check("no message is applied twice", applied.insert(number).second);
      if (const sent_message& message = state.sent[number]; message.end != fate::unknown) {
        c.check("the messages of a sender keep their order",
                std::exchange(last_of_writer[message.writer], number) <= number);
      }
    }
  }
  for (std::size_t number = 0; number < state.sent.size(); ++number) {
    c.check("an acknowledged ask is applied",
            state.sent[number].end != fate::acknowledged || applied.contains(number));
  }
  c.check("each ask gets its own reply", !state.has_wrong_reply);
}

}  // namespace

}  // namespace direct_asks

casty::simulation::report support::run_direct_asks(std::uint64_t seed) {
  using namespace direct_asks;
  using enum simulation::fault_kind;
  simulation::options options =
      seed % 2 == 0 ? three_founders(seed) : simulation::options{.seed = seed, .nodes = 1};
  options.node.storage = "sqlite:events";
  options.length = 8s;
  options.faults = {.kinds = {failing_disk, slow_disk, pause, kill}, .every = 1s, .longest = 1s};
  return simulation::run<world>(options, start, [](simulation::cluster& c, world& state) {
    c.run();
    state.is_open = false;
    c.run_for(20s);
    check_logs(c, state);
    state.refs.clear();
  });
}
