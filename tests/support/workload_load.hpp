/// @file
/// The random calls of the workload. They do not wait for their replies.
#pragma once

#include <cstdint>
#include <vector>

#include "support/workload_model.hpp"

namespace support::workload {

/// It must outlive the cluster, because the callbacks of open calls use it.
class random_load {
 public:
  random_load(world& run, simulation::cluster& c) noexcept : run_(&run), c_(&c) {}

  /// One call, from a random node. A burst prefers two accounts.
  void act(bool is_burst = false);
  /// Ends with open calls, so that the next fault meets them.
  void run_for(std::int64_t span_ms);
  /// Gives up the jobs that it has reserved.
  void drop_jobs() noexcept { reserved_.clear(); }

 private:
  [[nodiscard]] Fact draw_command(std::int64_t id, bool is_burst);
  void send_command(simulation::node& node, const Fact& fact);
  void use_data(const node_refs& own, std::int64_t id);
  void work_on_jobs(const node_refs& own);
  /// The order of a feed is only defined for one call at a time.
  template <class Begin>
  void feed(bool& is_open, calls& list, std::int64_t id, const Begin& begin);

  world* run_;
  simulation::cluster* c_;
  std::vector<casty::reservation<std::int64_t>> reserved_;
  bool is_publishing_ = false;
  bool is_putting_ = false;
};

}  // namespace support::workload
