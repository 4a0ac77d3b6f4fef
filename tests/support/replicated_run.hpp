/// @file
/// One simulated run of replicated entities: its settings from a seed, and the promises it checks.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <numeric>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "casty/testkit/test_system.hpp"
#include "support/admin_request.hpp"
#include "support/entity_forms.hpp"
#include "support/real_stack_checks.hpp"
#include "support/replicated_copies.hpp"
#include "support/simulated_members.hpp"

namespace support::replicated {

using real_stack::poll_until;

/// The options of a run. A scenario changes those that it needs.
class drawn_run {
 public:
  explicit drawn_run(std::uint64_t seed) : options(three_founders(seed)), random_(seed ^ 0x4E91U) {
    options.length = {};
    options.node.workers = one_of({1U, 2U});
    options.node.data_dir = one_of({"", "data"});
    options.node.profile = one_of({casty::cluster_profile::standard, casty::cluster_profile::fast});
    program.is_hosted = is_hosted_seed(seed);
    program.has_admission = keeps_admission(seed);
    program.is_durable = one_of({false, true});
    program.replication.replicas = one_of({1U, 2U, 2U});
    program.replication.min_acks = one_of<std::optional<std::uint32_t>>({std::nullopt, 1U});
    program.passivate_after = duration::milliseconds(one_of({300, 120'000}));
    program.commands_per_write = one_of({1U, 8U});
    if (one_of({false, true})) {
      program.snapshots = {.events = 6, .keep = one_of({1U, 2U}), .deletes_events = true};
    }
  }

  template <class Value>
  [[nodiscard]] Value one_of(std::initializer_list<Value> values) {
    return std::data(values)[random_.next() % values.size()];
  }

  simulation::options options;
  settings program;
  bool is_watched = true;  // by a `copy_watch`

 private:
  casty::testkit::seeded_random random_;
};

class checked_run {
 public:
  checked_run(simulation::cluster& nodes, history& observations)
      : c(nodes), seen(observations), copies(nodes, observations) {}

  [[nodiscard]] duration up_to(std::uint64_t milliseconds) const {
    return duration::nanoseconds(static_cast<std::int64_t>(c.below(milliseconds * 1000000) + 1));
  }
  [[nodiscard]] std::vector<unsigned> shuffled_nodes() const {
    std::vector<unsigned> nodes(c.size());
    std::iota(nodes.begin(), nodes.end(), 0U);
    for (unsigned at = 0; at < c.size(); ++at) {
      std::swap(nodes[at], nodes[at + c.below(c.size() - at)]);
    }
    return nodes;
  }
  [[nodiscard]] std::vector<unsigned> running_nodes() const { return nodes_up(c); }
  /// `c.size()` while the shard has no owner.
  [[nodiscard]] unsigned owner_of(std::uint32_t shard) const {
    const std::shared_ptr<const copy_view> view = newest_view(c);
    return view == nullptr ? c.size() : node_of_member(c, *view, view->shards.at(shard).owner);
  }
  /// The nodes whose stores are in the set and present.
  [[nodiscard]] std::vector<unsigned> in_sync(std::uint32_t shard) const {
    const std::shared_ptr<const copy_view> view = newest_view(c);
    std::vector<unsigned> nodes;
    for (const unsigned node : running_nodes()) {
      const kept_streams* const store = store_of(c, seen, node);
      const auto is_open = [&](const casty::cluster::store_row& each) {
        return each.id == store->id() && each.member != 0;
      };
      if (view != nullptr && store != nullptr && std::ranges::any_of(view->stores, is_open) &&
          std::ranges::count(view->shards.at(shard).copies.in_sync, store->id()) != 0) {
        nodes.push_back(node);
      }
    }
    return nodes;
  }

  /// Each list replies to each node in time. All faults must have ended.
  void expect_service(duration timeout = duration::seconds(10)) {
    const duration deadline = c.now() + timeout;
    const auto missing = std::make_shared<std::set<std::pair<unsigned, unsigned>>>();
    for (const unsigned node : running_nodes()) {
      for (unsigned list = 0; list < list_count; ++list) {
        missing->emplace(node, list);
      }
    }
    while (!missing->empty()) {
      c.check("the cluster serves again in time", c.now() < deadline);
      for (const auto& each : *missing) {
        c[each.first]
            .system()
            .ask<Read>(seen.list_at(each.first, each.second))
            .then([missing, each](const casty::result<numbers>& reply) {
              if (reply) {
                missing->erase(each);
              }
            });
      }
      (void)poll_until(c, [&] { return missing->empty(); }, c.now() + duration::milliseconds(500));
    }
  }

  /// All running nodes are members, and each shard has the wanted number of current copies.
  void expect_all_copies(duration timeout = duration::seconds(20)) {
    const std::size_t wanted =
        std::min<std::size_t>(*seen.program.replication.replicas + 1, running_nodes().size());
    const auto has_all = [&] {
      bool is_done = is_whole(c);
      for (std::uint32_t shard = 0; is_done && shard < seen.program.num_shards; ++shard) {
        is_done = in_sync(shard).size() == wanted && are_current(shard) &&
                  newest_view(c)->shards[shard].copies.in_sync.size() == wanted;
      }
      return is_done;
    };
    c.check("each shard gets all its copies", poll_until(c, has_all, c.now() + timeout));
    copies.end_excuses();
  }

  /// After a restart, a node needs some time to vote again. Until then, the next crash may end the
  /// cluster.
  void expect_all_voters() {
    const std::size_t running = running_nodes().size();
    const auto has_all = [&] {
      const std::string status = admin_request(c, running_nodes().front(), "status");
      return has_all_voters(status, running);
    };
    c.check("the members vote", poll_until(c, has_all, c.now() + duration::seconds(20)));
    c.run_for(duration::milliseconds(300));
  }

  /// The lists as their journals have them. It ends the load.
  [[nodiscard]] std::vector<numbers> stored_lists() {
    seen.has_load = false;
    const unsigned node = running_nodes().front();
    std::vector<numbers> lists;
    for (unsigned each = 0; each < list_count; ++each) {
      seen.list_at(node, each).tell(Unload{});
    }
    c.run_for(duration::milliseconds(100));
    for (unsigned each = 0; each < list_count; ++each) {
      const numbers& values =
          lists.emplace_back(c[node].system().ask<Read>(seen.list_at(node, each)).get());
      c.check("no event is doubled",
              std::set(values.begin(), values.end()).size() == values.size());
    }
    return lists;
  }

  void expect_observed(const std::vector<observation>& observed) {
    const std::vector<numbers> lists = stored_lists();
    for (const observation& each : observed) {
      const numbers& values = lists.at(each.list);
      c.check("each event that a reply has shown is at its position",
              each.position < values.size() && values[each.position] == each.value);
    }
    c.check("events were acknowledged", !observed.empty());
  }

  /// The promises at the end of a run without an accepted loss.
  void expect_history() {
    c.check("no reply is outdated", !seen.had_outdated_reply);
    c.check("no shard is lost", seen.lost_shards.empty());
    expect_observed(std::vector(seen.observed));
  }

  simulation::cluster& c;
  history& seen;
  copy_watch copies;

 private:
  // The owner and all other in-sync copies have the first record of the current epoch.
  [[nodiscard]] bool are_current(std::uint32_t shard) const {
    const std::uint64_t epoch = newest_view(c)->shards[shard].epoch;
    return owner_of(shard) != c.size() && std::ranges::all_of(in_sync(shard), [&](unsigned node) {
             const copy_state& copy = store_of(c, seen, node)->copy(shard).state();
             return copy.confirmed.epoch == epoch && casty::replication::is_complete(copy);
           });
  }
};

/// Runs the program with these options, and then the scenario. The invariants of the copies are
/// checked all the time.
inline simulation::report run_drawn(drawn_run& drawn,
                                    const std::function<void(checked_run&)>& scenario) {
  struct state {
    history seen;
    std::optional<checked_run> run;
  };
  const casty::cluster_options first_options = drawn.options.node;
  return simulation::run<state>(
      drawn.options,
      [&](simulation::node& node, state& shared) {
        if (shared.seen.lists.empty()) {
          shared.seen.program = drawn.program;
        }
        start_program(node, shared.seen);
      },
      [&](simulation::cluster& c, state& shared) {
        // A failed run is repeated, and must find the options that the scenario has changed.
        const std::shared_ptr<void> restore(nullptr,
                                            [&](void*) { drawn.options.node = first_options; });
        checked_run& run = shared.run.emplace(c, shared.seen);
        expect_both_forms(c, drawn.program.is_hosted);
        if (drawn.is_watched) {
          run.copies.begin();
        }
        scenario(run);
      });
}

}  // namespace support::replicated
