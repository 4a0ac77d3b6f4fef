// A node with replicated counters, or their client. host_node.hpp has the arguments. Its commands:
//
//   open               spawns the counters; the other commands need it
//   status             the leader, the owners of shards, and the fewest in-sync copies of a shard
//   load PLAN          runs a `load_plan`
//   read PREFIX KEYS   the sums of these counters, and the owner of the last one
//   probe PREFIX       increments the first counter until an increment is acknowledged
#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "replication/counters.hpp"
#include "replication/host_node.hpp"

namespace {

using bench::Counter;

constexpr const char* type_name = "counters";
constexpr std::size_t reads_in_flight = 256;

class counter_node {
 public:
  explicit counter_node(bench::host_node& host) : host_(host), node_(host.system()) {}

  std::string execute(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    std::string prefix;
    std::size_t keys = 0;
    words >> verb;
    if (verb == "open") {
      return open();
    }
    if (verb == "status") {
      return host_.status(type_name);
    }
    if (verb == "load") {
      return run_load(bench::read_plan(words));
    }
    if (verb == "read" && words >> prefix >> keys) {
      return read(prefix, keys);
    }
    if (verb == "probe" && words >> prefix) {
      return probe(prefix);
    }
    throw std::runtime_error("'" + command + "' is not a command");
  }

 private:
  std::string open() {
    const casty::journal journal = host_.open_journal();
    const auto factory = [journal, this](const std::string& id) {
      return bench::counter(id, journal, &host_.address());
    };
    casty::sharding_options options = host_.sharding();
    options.journal = journal;
    counters_ = node_.spawn(casty::behaviors::sharded(factory, options), type_name);
    return "{}";
  }

  [[nodiscard]] casty::entity_ref<Counter> counter_at(const std::string& prefix,
                                                      std::size_t number) const {
    if (!counters_) {
      throw std::runtime_error("the command open must come first");
    }
    return (*counters_)[bench::key_name(prefix, number)];
  }

  std::string run_load(const bench::load_plan& plan) {
    std::vector<casty::entity_ref<Counter>> targets;
    targets.reserve(plan.keys);
    for (std::size_t number = 0; number < plan.keys; ++number) {
      targets.push_back(counter_at(plan.prefix, number));
    }
    bench::running_load load{std::move(targets), bench::load_meter(plan)};
    if (plan.rate == 0) {
      (void)node_.ask<bench::BeginLoad>(loader_, &load).within(casty::duration::max()).get();
    } else {
      run_at_rate(load);
    }
    return load.meter.report();
  }

  // This thread sends, because the timers of actors have a resolution of a millisecond.
  void run_at_rate(bench::running_load& load) {
    std::mutex mutex;
    bench::load_meter& meter = load.meter;
    for (std::unique_lock lock(mutex); meter.needs_more() || meter.has_open_writes(); lock.lock()) {
      if (const auto slot = meter.due_slot()) {
        const std::size_t key = meter.begin_write(*slot);
        lock.unlock();
        node_.ask<bench::Increment>(load.counters[key], std::string(meter.plan().bytes, 'x'))
            .then([&, used = *slot](const casty::result<std::uint64_t>& reply) {
              const std::scoped_lock ending(mutex);
              meter.end_write(used, reply.has_value());
            });
      } else {
        const auto pause = meter.pause();
        lock.unlock();
        std::this_thread::sleep_for(pause);
      }
    }
  }

  std::string read(const std::string& prefix, std::size_t keys) {
    bench::Reading sum;
    for (std::size_t first = 0; first < keys; first += reads_in_flight) {
      std::vector<casty::future<bench::Reading>> asks;
      for (std::size_t number = first; number < std::min(first + reads_in_flight, keys); ++number) {
        asks.push_back(
            node_.ask<bench::Read>(counter_at(prefix, number)).within(bench::silence_max));
      }
      for (casty::future<bench::Reading>& each : asks) {
        const bench::Reading reading = each.get();
        sum = {{sum.totals.count + reading.totals.count, sum.totals.bytes + reading.totals.bytes},
               reading.owner};
      }
    }
    return R"({"count":)" + std::to_string(sum.totals.count) + R"(,"bytes":)" +
           std::to_string(sum.totals.bytes) + R"(,"owner":")" + sum.owner + "\"}";
  }

  std::string probe(const std::string& prefix) {
    struct first_success {
      std::atomic<bool> has_happened = false;
      std::promise<void> signal;
    };
    const auto success = std::make_shared<first_success>();
    const std::future<void> succeeded = success->signal.get_future();
    const auto deadline = bench::steady_clock::now() + bench::silence_max;
    do {
      if (bench::steady_clock::now() > deadline) {
        throw std::runtime_error("the cluster does not acknowledge any increment");
      }
      node_.ask<bench::Increment>(counter_at(prefix, 0), std::string())
          .then([success](const casty::result<std::uint64_t>& reply) {
            if (reply && !success->has_happened.exchange(true)) {
              success->signal.set_value();
            }
          });
    } while (succeeded.wait_for(bench::probe_interval) != std::future_status::ready);
    return "{}";
  }

  bench::host_node& host_;
  casty::clustered_actor_system& node_;
  casty::actor_ref<bench::Loader> loader_ = node_.spawn(bench::loader());
  std::optional<casty::sharded_ref<Counter>> counters_;
};

}  // namespace

int main(int argument_count, char** arguments) {
  return bench::serve_commands<counter_node>({arguments + 1, arguments + argument_count});
}
