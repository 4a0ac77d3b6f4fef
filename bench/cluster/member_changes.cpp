// Measures how long nodes take to join and to leave. They run in one process, over the loopback.
#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <future>
#include <iterator>
#include <latch>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <sys/resource.h>

#include "casty/cluster.hpp"
#include "support/loopback_members.hpp"
#include "support/single_run.hpp"

namespace {

namespace behaviors = casty::behaviors;
using node = casty::clustered_actor_system;
using node_list = std::vector<std::unique_ptr<node>>;

constexpr std::uint32_t shards = 100;

struct GetPlace {
  casty::reply_to<std::string> reply_to;
};
struct Entity : casty::protocol<GetPlace> {};

casty::behavior<Entity> entity(const std::string& /*id*/) {
  return behaviors::receive<Entity>([](casty::actor_context<Entity>& ctx, const GetPlace& message) {
    message.reply_to.tell(casty::node_of(ctx.system()).address());
    return behaviors::same;
  });
}

void terminate_together(const node_list& nodes) {
  std::vector<std::future<bool>> terminating;
  for (const auto& each : nodes) {
    terminating.push_back(std::async(std::launch::async, [&each] { return each->terminate(); }));
  }
  for (std::future<bool>& each : terminating) {
    bench::require(each.get(), "a node does not terminate");
  }
}

// Three nodes found the cluster, and the others join it.
void measure_formation(benchmark::State& state, std::size_t count) {
  rlimit limit = {};
  bench::require(::getrlimit(RLIMIT_NOFILE, &limit) == 0, "the limit of open files is unknown");
  limit.rlim_cur = limit.rlim_max;
  bench::require(::setrlimit(RLIMIT_NOFILE, &limit) == 0, "the limit of open files is fixed");
  const std::vector<std::string> addresses = support::free_addresses(count);
  node_list nodes;
  bench::measure_once(state, [&] { nodes = support::form(addresses, 3); });
  state.counters["files"] =
      static_cast<double>(std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {}));
  bench::require(nodes.front()->members().size() == count, "a node is not a member");
  terminate_together(nodes);
}
void three_nodes_join(benchmark::State& state) { measure_formation(state, 3); }
BENCHMARK(three_nodes_join)->Apply(bench::single_run);
void hundred_nodes_join(benchmark::State& state) {
  measure_formation(state, bench::is_tiny() ? 4 : 100);
}
BENCHMARK(hundred_nodes_join)->Apply(bench::single_run);

// The time from the end of a node's `terminate` until a watcher on another node is notified.
void goodbye_notice(benchmark::State& state) {
  const casty::cluster_options options{
      .name = "bench", .secret = "sesame", .workers = 1, .log = casty::log_level::error};
  std::latch watching(1);
  std::latch notified(1);
  node local(options);
  node remote(options);
  remote.spawn(entity(""), "watched");
  const auto watched =
      local.lookup<Entity>("/user/watched", remote.address()).within(bench::timeout_max).get();
  local.spawn(
      behaviors::setup<casty::terminated>([&](casty::actor_context<casty::terminated>& ctx) {
        ctx.watch(watched);
        watching.count_down();
        return behaviors::receive<casty::terminated>([&](const casty::terminated&) {
          notified.count_down();
          return behaviors::stopped;
        });
      }));
  watching.wait();
  bench::require(remote.terminate(), "the node does not terminate");
  bench::measure_once(state, [&] { notified.wait(); });
}
BENCHMARK(goodbye_notice)->Apply(bench::single_run);

// Starts the entities, and returns one id for each shard on this member.
std::vector<std::string> start_entities(node& asker, const casty::sharded_ref<Entity>& entities,
                                        const std::string& member) {
  const std::size_t count = bench::is_tiny() ? 200 : 100'000;
  constexpr std::size_t open_max = 200;
  std::vector<std::string> ids(shards);
  for (std::size_t first = 0; first < count; first += open_max) {
    std::vector<std::pair<std::string, casty::future<std::string>>> asks;
    for (std::size_t each = first; each < first + open_max; ++each) {
      const std::string id = std::to_string(each);
      asks.emplace_back(id, asker.ask<GetPlace>(entities[id]).within(bench::timeout_max));
    }
    for (auto& [id, place] : asks) {
      if (place.get() == member) {
        ids[casty::detail::shard_number(id, shards)] = id;
      }
    }
  }
  std::erase(ids, "");
  return ids;
}

// Keeps one ask open to each entity, and records the longest ask of each.
class ask_probes {
 public:
  ask_probes(node& asker, const casty::sharded_ref<Entity>& entities,
             const std::vector<std::string>& ids)
      : asker_(asker), longest_(ids.size()), stopped_(std::ssize(ids)) {
    for (std::size_t at = 0; at < ids.size(); ++at) {
      ask(entities[ids[at]], longest_[at]);
    }
  }

  // Returns nanoseconds.
  [[nodiscard]] std::vector<std::int64_t> stop() {
    is_over_ = true;
    stopped_.wait();
    return longest_;
  }

 private:
  void ask(const casty::entity_ref<Entity>& target, std::int64_t& longest) {
    const bench::meter measurement;
    asker_.ask<GetPlace>(target)
        .within(bench::timeout_max)
        .then([this, target, &longest, measurement](const casty::result<std::string>& reply) {
          bench::require(reply.has_value(), "an ask fails during a hand-off");
          longest = std::max(longest, measurement.read().nanoseconds);
          is_over_ ? stopped_.count_down() : ask(target, longest);
        });
  }

  node& asker_;
  std::vector<std::int64_t> longest_;
  std::latch stopped_;
  std::atomic<bool> is_over_ = false;
};

// One of six members leaves. The time is the longest ask to the median of its shards.
void hand_off(benchmark::State& state) {
  const node_list nodes = support::form(support::free_addresses(bench::is_tiny() ? 2 : 6), 5);
  std::vector<casty::sharded_ref<Entity>> refs;
  for (const auto& each : nodes) {
    refs.push_back(each->spawn(behaviors::sharded(entity, {.num_shards = shards}), "entities"));
  }
  // The first member that spawns the type gets all shards, and then hands them off to the others.
  std::vector<std::string> leaving;
  while (leaving.size() < (bench::is_tiny() ? 1 : shards / nodes.size())) {
    leaving = start_entities(*nodes[0], refs[0], nodes[1]->address());
  }

  ask_probes probes(*nodes[0], refs[0], leaving);
  bench::require(nodes[1]->terminate(), "the member does not leave");
  const std::vector<std::int64_t> longest = probes.stop();

  bench::report(state, bench::median_of(longest));
  state.counters["slowest"] = static_cast<double>(std::ranges::max(longest)) * 1e-6;
  terminate_together(nodes);
}
BENCHMARK(hand_off)->Apply(bench::single_run);

}  // namespace
