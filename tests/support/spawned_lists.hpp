/// @file
/// A simulated cluster whose test decides when each node spawns the replicated lists.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <set>
#include <string>

#include "support/recorded_log.hpp"
#include "support/replicated_run.hpp"

namespace support::replicated {

struct spawned_lists {
  /// Starts these nodes if they are down, and spawns the type there.
  void spawn(std::initializer_list<unsigned> nodes) {
    for (const unsigned each : nodes) {
      if (!(*c)[each].is_up()) {
        (*c)[each].start();
      }
      (*c)[each].system().event_stream().subscribe(
          [this](const casty::shard_forked& event) { histories.insert(event.history); });
      start_program((*c)[each], seen);
    }
    wait(5);
  }
  void kill(std::initializer_list<unsigned> nodes) const {
    for (const unsigned each : nodes) {
      (*c)[each].kill();
    }
  }
  void wait(std::int64_t seconds) const { c->run_for(duration::seconds(seconds)); }
  /// Returns the text of the error; empty after a success.
  [[nodiscard]] std::string append(unsigned node, std::uint64_t value) const {
    const auto reply = (*c)[node].system().ask<Append>(seen.list_at(node, 0), value, 0U).wait();
    return reply ? "" : error_text(reply);
  }
  [[nodiscard]] casty::result<numbers> read(unsigned node) const {
    return (*c)[node].system().ask<Read>(seen.list_at(node, 0)).wait();
  }
  [[nodiscard]] bool shows(unsigned node, const std::string& text) const {
    return admin_request(*c, node, "status").find(text) != std::string::npos;
  }
  /// Sends the request of an operator. False if the node refuses it.
  [[nodiscard]] bool order(unsigned node, const std::string& request) const {
    const std::string reply = admin_request(*c, node, request);
    wait(5);
    return reply.find("\"error\"") == std::string::npos;
  }

  simulation::cluster* c = nullptr;
  history seen;
  std::set<std::uint64_t> histories;  // of `shard_forked`
};

/// The cluster continues without a majority of its nodes.
inline casty::cluster_options with_outside_log() {
  return {.agreed_log = {.engine = casty::agreed_log_engine::etcd}};
}

/// The type has one shard, two replicas in files, and otherwise the defaults.
inline void with_spawned_lists(unsigned nodes, const casty::cluster_options& node,
                               const std::function<void(spawned_lists&)>& scenario) {
  simulation::options options = three_founders(1, nodes);
  options.length = {};
  options.node = node;
  (void)simulation::run<spawned_lists>(
      options, [](simulation::node& /*node*/, spawned_lists& /*lists*/) {},
      [&](simulation::cluster& c, spawned_lists& lists) {
        lists.c = &c;
        lists.seen.program = {
            .num_shards = 1, .replication = {.replicas = 2}, .has_clients = false};
        scenario(lists);
      });
}

}  // namespace support::replicated
