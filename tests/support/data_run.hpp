/// @file
/// One simulated run of distributed data: its settings from a seed, and the checks at its end.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "casty/testkit/test_system.hpp"
#include "cluster/services/node_services.hpp"
#include "ddata/client/structure.hpp"
#include "support/admin_request.hpp"
#include "support/data_program.hpp"
#include "support/simulated_members.hpp"

namespace support::data {

/// The options of a run. A scenario changes those that it needs.
class drawn_run {
 public:
  explicit drawn_run(std::uint64_t seed) : options(three_founders(seed)), random_(seed ^ 0xDA7AU) {
    using enum data_settings::medium;
    options.length = {};
    options.nodes = one_of({3U, 3U, 4U});
    options.node.workers = one_of({1U, 2U});
    options.node.profile = one_of({casty::cluster_profile::standard,
                                   casty::cluster_profile::standard, casty::cluster_profile::fast});
    program.store = one_of({memory, files, files, database});
    program.options.num_shards = one_of({1U, 2U, 3U});
    program.options.replication.min_acks = one_of<std::optional<std::uint32_t>>({std::nullopt, 1U});
    program.padding = one_of({0U, 0U, 20'000U});  // a checkpoint every few seconds
  }

  template <class Value>
  [[nodiscard]] Value one_of(std::initializer_list<Value> values) {
    return std::data(values)[random_.next() % values.size()];
  }

  simulation::options options;
  data_settings program;

 private:
  casty::testkit::seeded_random random_;
};

class checked_run {
 public:
  checked_run(simulation::cluster& nodes, history& observations) : c(nodes), seen(observations) {}

  [[nodiscard]] duration up_to(std::uint64_t milliseconds) const {
    return duration::nanoseconds(static_cast<std::int64_t>(c.below(milliseconds * 1'000'000) + 1));
  }
  [[nodiscard]] unsigned any_node() const { return static_cast<unsigned>(c.below(c.size())); }
  [[nodiscard]] unsigned other_than(unsigned node) const {
    return (node + 1 + static_cast<unsigned>(c.below(c.size() - 1))) % c.size();
  }
  [[nodiscard]] std::vector<unsigned> running_nodes() const { return nodes_up(c); }

  /// Looks at the condition every 20 ms.
  [[nodiscard]] bool wait_until(const std::function<bool()>& holds, duration timeout) {
    for (const duration deadline = c.now() + timeout; !holds() && c.now() < deadline;) {
      c.run_for(duration::milliseconds(20));
    }
    return holds();
  }

  void crash(unsigned node) { c.below(2) == 0 ? c[node].kill() : c[node].cut_power(); }
  void pause(unsigned node) {
    ++seen.pauses[node];
    c[node].pause();
  }

  /// The node that owns the shard of a counter, queue, lock or barrier.
  [[nodiscard]] unsigned owner_of(const std::string& name) {
    const std::uint32_t shard =
        casty::ddata::home_of(name, seen.program.options.num_shards.value());
    const std::string status = admin_request(c, running_nodes().front(), "status");
    for (unsigned node = 0; node < c.size(); ++node) {
      const std::size_t owner =
          status.find(R"("address":")" + c[node].address(), status.find(R"("hosts":)"));
      const std::size_t begin = status.find(R"("shard_numbers":")", owner) + 17;
      std::istringstream ranges(
          owner == std::string::npos ? "" : status.substr(begin, status.find('"', begin) - begin));
      for (std::string range; std::getline(ranges, range, ',');) {
        if (std::stoul(range) <= shard && shard <= std::stoul(range.substr(range.find('-') + 1))) {
          return node;
        }
      }
    }
    return any_node();
  }

  /// Each workload succeeds on each node. All faults must have ended.
  void expect_service(duration timeout = duration::seconds(25)) {
    seen.successes.clear();
    const auto do_all_succeed = [&] {
      return std::ranges::all_of(running_nodes(), [&](unsigned node) {
        return seen.successes[node].size() == workload_count;
      });
    };
    c.check("each operation succeeds on each node in time", wait_until(do_all_succeed, timeout));
  }

  /// The cluster is ready for the next crash: all nodes vote, and all copies are in sync.
  void expect_recovery() {
    const std::size_t running = running_nodes().size();
    const auto has_recovered = [&] {
      if (!is_whole(c)) {
        return false;
      }
      const std::string status = admin_request(c, running_nodes().front(), "status");
      return has_all_voters(status, running) && has_all_copies();
    };
    for (int waits = 0; waits < 100 && !has_recovered(); ++waits) {
      c.run_for(duration::milliseconds(250));
    }
    c.check("the cluster recovers", has_recovered());
    c.run_for(duration::milliseconds(300));
  }

  /// Ends the load, and checks the promises about the whole history.
  void expect_history() {
    seen.has_load = false;
    const auto has_ended = [&] {
      return std::ranges::all_of(running_nodes(),
                                 [&](unsigned node) { return seen.open_rounds[node] == 0; });
    };
    c.check("each operation ends", wait_until(has_ended, duration::seconds(30)));
    const casty::distributed_data data = seen.objects.at(running_nodes().front());
    expect_free_permits(data);
    if (seen.may_lose_data) {
      return;
    }
    const std::int64_t count = data.counter("hits").get().get();
    c.check("no increment is lost",
            count >= seen.counter.greatest && count >= std::ssize(seen.counter.acknowledged));
    c.check("no increment is doubled", count <= seen.counter.sent);
    expect_registers(data);
    expect_elements(data);
    const unsigned missing =
        (barrier_parties - (seen.passed_arrivals % barrier_parties)) % barrier_parties;
    c.check("a barrier releases all parties or none", missing <= seen.open_arrivals);
  }

  simulation::cluster& c;
  history& seen;

 private:
  [[nodiscard]] bool has_all_copies() const {
    if (seen.program.store == data_settings::medium::database) {
      return true;
    }
    const std::vector<unsigned> nodes = running_nodes();
    const auto& services = casty::detail::cluster_services_of(c[nodes[0]].system());
    const auto view = services.copies.view_of(
        seen.program.store == data_settings::medium::memory ? "data" : "journaled-data");
    const std::size_t wanted = std::min<std::size_t>(
        seen.program.options.replication.replicas.value_or(2) + 1, nodes.size());
    return view != nullptr && !view->shards.empty() &&
           std::ranges::all_of(view->shards, [&](const casty::cluster::shard_copies& each) {
             const auto is_present = [&](const casty::cluster::store_row& store) {
               return store.member != 0 && casty::cluster::is_in_sync(each.copies, store.id);
             };
             return each.owner != 0 && each.copies.in_sync.size() == wanted &&
                    std::cmp_equal(std::ranges::count_if(view->stores, is_present), wanted);
           });
  }

  // The sessions of members that have just died may still hold some.
  void expect_free_permits(const casty::distributed_data& data) {
    std::vector<casty::result<casty::held_lock>> held;
    held.push_back(data.lock("lock").hold(duration::seconds(10)).wait());
    for (std::uint32_t each = 0; each < pool_permits; ++each) {
      held.push_back(data.semaphore("pool", pool_permits).hold(duration::seconds(10)).wait());
    }
    c.check("all permits are free at the end",
            std::ranges::all_of(held, [](const auto& each) { return each.has_value(); }));
  }

  void expect_registers(const casty::distributed_data& data) {
    for (std::uint64_t key = 0; key < 3; ++key) {
      const duration start = seen.tick();
      const std::optional<Cell> cell = data.map<std::uint64_t, Cell>("cells").get(key).get();
      seen.registers.push_back(
          {std::to_string(key), {}, start, cell.value_or(Cell()).value, seen.tick()});
    }
    const casty::testkit::linearizability_result result =
        casty::testkit::linearizable(seen.registers, std::uint64_t{0}, apply_to_register);
    c.check("the map is linearizable", result.verdict != casty::testkit::linearizability::no);
    c.check("the checker decides", static_cast<bool>(result));
  }

  void expect_elements(const casty::distributed_data& data) {
    const auto jobs = data.queue<std::uint64_t>("jobs");
    const queue_history& queue = seen.queue;
    const auto count_missing = [&] {
      return std::ranges::count_if(queue.enqueued, [&](std::uint64_t each) {
        return !queue.taken.contains(each) && !queue.maybe_taken.contains(each);
      });
    };
    while (
        const std::optional<std::uint64_t> element =
            jobs.dequeue(duration::seconds(count_missing() > queue.open_dequeues ? 10 : 0)).get()) {
      note_taken(seen, *element);
    }
    c.check("no element is lost", count_missing() <= queue.open_dequeues);
  }
};

inline void add_stable_elements(checked_run& run) {
  const auto elements = listed_set(run.seen.objects.at(0));
  for (std::uint64_t each = 0; each < stable_elements; ++each) {
    (void)elements.add("stable " + std::to_string(each));
  }
  run.c.check("the set has its elements", elements.size().get() == stable_elements);
}

/// Runs the program with these options, and then the scenario and the final checks.
inline simulation::report run_drawn(const drawn_run& drawn,
                                    const std::function<void(checked_run&)>& scenario) {
  return simulation::run<history>(
      drawn.options,
      [&](simulation::node& node, history& seen) {
        seen.program = drawn.program;
        start_program(node, seen);
      },
      [&](simulation::cluster& c, history& seen) {
        seen.nodes = &c;
        checked_run run(c, seen);
        run.expect_recovery();
        if (seen.program.has_pages) {
          add_stable_elements(run);
        }
        seen.has_load = true;
        c.run_for(run.up_to(1500));
        try {
          scenario(run);
          run.expect_history();
        } catch (const casty::testkit::unexpected&) {
          c.check(seen.broken, seen.broken.empty());  // it is the cause
          throw;
        }
        c.check(seen.broken, seen.broken.empty());
      });
}

}  // namespace support::data
