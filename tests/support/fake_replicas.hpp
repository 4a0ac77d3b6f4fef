/// @file
/// Simulated clusters whose nodes run a `fake_replicator`.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "casty/simulation.hpp"
#include "support/fake_replicator.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace support {

/// The state of a run. Node N has the durable store 100 + N, unless the test chooses another.
struct fake_replicas {
  static constexpr std::uint32_t num_shards = 12;
  struct open_backup {
    std::string path;
    std::function<void(std::string)> done;
  };

  void start(simulation::node& node) {
    const unsigned number = node.number();
    nodes[number] = fake_replicator::start(
        node.system(), num_shards,
        [this](const std::string& path, auto done) { backups.push_back({path, std::move(done)}); });
    const casty::cluster::own_store usual{100 + number, true, {.replicas = 1}};
    nodes[number]->copies().open_store(fake_replicator::type,
                                       stores.try_emplace(number, usual).first->second);
    node.system().event_stream().subscribe(
        [this, number](const casty::shard_lost& event) { lost[number].push_back(event.shard); });
  }
  [[nodiscard]] const casty::cluster::copy_view& view(unsigned node) const {
    return *nodes.at(node)->view;
  }
  /// All shards have an owner and this number of copies, all of them present.
  [[nodiscard]] bool has_copies(unsigned node, std::size_t copies) const {
    const casty::cluster::copy_view& seen = view(node);
    return !seen.shards.empty() &&
           std::ranges::count(seen.stores, 0U, &casty::cluster::store_row::member) == 0 &&
           std::ranges::all_of(seen.shards, [&](const casty::cluster::shard_copies& each) {
             return each.owner != 0 && each.copies.in_sync.size() == copies;
           });
  }
  /// The shards with exactly this set.
  [[nodiscard]] std::vector<std::uint32_t> shards_on(
      unsigned node, const std::vector<casty::cluster::store_id>& set) const {
    std::vector<std::uint32_t> found;
    for (std::uint32_t shard = 0; shard < num_shards; ++shard) {
      if (view(node).shards.at(shard).copies.in_sync == set) {
        found.push_back(shard);
      }
    }
    return found;
  }

  std::map<unsigned, casty::cluster::own_store> stores;
  std::map<unsigned, std::shared_ptr<fake_replicator>> nodes;
  std::map<unsigned, std::vector<std::uint32_t>> lost;  // the events of each node
  std::vector<open_backup> backups;
};

/// Runs a scenario when each shard has two copies, and no shard moves any more.
template <class Scenario>
void on_fake_replicas(const simulation::options& options, const Scenario& scenario) {
  (void)simulation::run<fake_replicas>(
      options, [](simulation::node& node, fake_replicas& run) { run.start(node); },
      [&](simulation::cluster& c, fake_replicas& run) {
        c.eventually(
            "two copies", [&] { return is_whole(c) && run.has_copies(0, 2); },
            casty::duration::seconds(10));
        c.run_for(casty::duration::seconds(4));
        scenario(c, run);
      });
}

[[nodiscard]] inline bool has_part(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace support
