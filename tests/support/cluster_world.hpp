/// @file
/// Simulated nodes for tests that control the simulation themselves, instead of passing functions
/// to `run`.
#pragma once

#include <cstdint>
#include <vector>

#include "casty/simulation.hpp"
#include "simulation/run_state.hpp"

namespace support {

/// Three nodes without a program.
class cluster_world {
 public:
  explicit cluster_world(std::uint64_t seed)
      : options_{.seed = seed, .node = {.secret = "sesame", .unreachable_timeout = longest_gap}},
        parts_(options_, seed, {}),
        cluster(parts_) {
    parts_.program = [](casty::simulation::node&) {};
    for (unsigned each = 0; each < cluster.size(); ++each) {
      cluster[each].start();
    }
  }

  [[nodiscard]] casty::clustered_actor_system& operator[](unsigned node) const {
    return cluster[node].system();
  }

 private:
  static constexpr casty::duration longest_gap = casty::duration::seconds(5);

  casty::simulation::options options_;
  casty::simulation::detail::run_state parts_;

 public:
  casty::simulation::cluster cluster;
};

/// Collects the events of a system from now on. Must outlive the system.
template <class Event>
struct events_of {
  explicit events_of(casty::actor_system& system) {
    system.event_stream().subscribe([this](const Event& event) { events.push_back(event); });
  }
  events_of(const events_of&) = delete;
  events_of& operator=(const events_of&) = delete;

  std::vector<Event> events;
};

}  // namespace support
