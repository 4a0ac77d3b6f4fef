// A node with replicated counters, or their client:
//
//   bench_counter_node ROLE ADDRESS JOURNAL PROFILE SHARDS MIN_ACKS WORKERS SEED...
//
// ROLE is host or client, JOURNAL a SQLite file or "memory", and MIN_ACKS "-" if it is not set.
//
// Reads commands from its standard input, and prints a line of JSON for each. At the end of the
// input, the node leaves its cluster.
//
//   ping               does nothing; like all commands, it waits until the node is a member
//   open               spawns the counters; the other commands need it
//   status             the leader, the owners of shards, and the fewest in-sync copies of a shard
//   load PLAN          runs a `load_plan`
//   read PREFIX KEYS   the sums of these counters, and the owner of the last one
//   probe PREFIX       increments the first counter until an increment is acknowledged
#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "casty/persistence/sqlite_journal.hpp"
#include "cluster/services/copy_directory.hpp"
#include "cluster/services/node_shards.hpp"
#include "replication/counters.hpp"

namespace {

using bench::Counter;

constexpr const char* type_name = "counters";
constexpr std::size_t reads_in_flight = 256;

struct node_settings {
  casty::cluster_options cluster;
  std::string journal;
  casty::sharding_options sharding;
};

node_settings parse(const std::vector<std::string>& words) {
  if (words.size() < 8) {
    throw std::runtime_error(
        "usage: bench_counter_node ROLE ADDRESS JOURNAL PROFILE SHARDS MIN_ACKS WORKERS SEED...");
  }
  const std::size_t colon = words[1].find(':');
  const auto number = [](const std::string& text) {
    return static_cast<std::uint32_t>(std::stoul(text));
  };
  return {
      .cluster = {.name = "bench",
                  .host = words[1].substr(0, colon),
                  .port = static_cast<std::uint16_t>(number(words[1].substr(colon + 1))),
                  .seed_nodes = {words.begin() + 7, words.end()},
                  .roles = {words[0]},
                  .required_quorum = static_cast<std::uint32_t>(words.size() - 7),
                  .profile = words[3] == "fast" ? casty::cluster_profile::fast
                                                : casty::cluster_profile::standard,
                  .workers = number(words[6]),
                  .log = casty::log_level::warning},
      .journal = words[2],
      .sharding = {.num_shards = number(words[4]),
                   .role = "host",
                   .passivate_after = {},
                   .replication = {.replicas = 2,
                                   .min_acks = words[5] == "-" ? std::nullopt
                                                               : std::optional(number(words[5]))}}};
}

class counter_node {
 public:
  explicit counter_node(node_settings settings)
      : settings_(std::move(settings)), node_(settings_.cluster) {
    address_ = node_.address();
    (void)node_.subscribe_members([this](const casty::leader_changed& event) {
      const std::scoped_lock lock(leader_mutex_);
      leader_ = event.leader.address;
    });
  }

  std::string execute(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    std::string prefix;
    std::size_t keys = 0;
    words >> verb;
    if (verb == "ping") {
      return "{}";
    }
    if (verb == "open") {
      return open();
    }
    if (verb == "status") {
      return status();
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
    const casty::journal journal = settings_.journal == "memory"
                                       ? casty::in_memory_journal()
                                       : casty::sqlite_journal(settings_.journal);
    settings_.sharding.journal = journal;
    const auto factory = [journal, this](const std::string& id) {
      return bench::counter(id, journal, &address_);
    };
    counters_ = node_.spawn(casty::behaviors::sharded(factory, settings_.sharding), type_name);
    return "{}";
  }

  [[nodiscard]] casty::entity_ref<Counter> counter_at(const std::string& prefix,
                                                      std::size_t number) const {
    if (!counters_) {
      throw std::runtime_error("the command open must come first");
    }
    return (*counters_)[bench::key_name(prefix, number)];
  }

  // `casty cluster shards` has the same facts, but starting it would disturb a measurement.
  std::string status() {
    auto& shards = static_cast<casty::cluster::node_shards&>(casty::detail::shards_of(node_));
    std::map<std::string, std::size_t> owned;
    std::optional<std::size_t> copies;
    if (const auto view = shards.copies().view_of(type_name)) {
      for (const casty::cluster::shard_copies& each : view->shards) {
        copies = std::min(copies.value_or(SIZE_MAX), each.copies.in_sync.size());
        const auto owner = view->users.find(each.owner);
        ++owned[owner == view->users.end() ? "" : owner->second];
      }
    }
    std::string owners;
    for (const auto& [address, count] : owned) {
      owners += (owners.empty() ? "\"" : ",\"") + address + "\":" + std::to_string(count);
    }
    const std::scoped_lock lock(leader_mutex_);
    return R"({"leader":")" + leader_ + R"(","owners":{)" + owners + R"(},"copies":)" +
           std::to_string(copies.value_or(0)) + "}";
  }

  std::string run_load(const bench::load_plan& plan) {
    std::vector<casty::entity_ref<Counter>> targets;
    targets.reserve(plan.keys);
    for (std::size_t number = 0; number < plan.keys; ++number) {
      targets.push_back(counter_at(plan.prefix, number));
    }
    bench::running_load load{std::move(targets), bench::load_meter(plan)};
    (void)node_.ask<bench::BeginLoad>(loader_, &load).within(casty::duration::max()).get();
    return load.meter.report();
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

  node_settings settings_;
  std::string address_;
  std::mutex leader_mutex_;
  std::string leader_;
  casty::clustered_actor_system node_;
  casty::actor_ref<bench::Loader> loader_ = node_.spawn(bench::loader());
  std::optional<casty::sharded_ref<Counter>> counters_;
};

}  // namespace

int main(int argument_count, char** arguments) {
  try {
    counter_node node(parse({arguments + 1, arguments + argument_count}));
    for (std::string command; std::getline(std::cin, command);) {
      std::cout << node.execute(command) << '\n' << std::flush;
    }
    return 0;
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
