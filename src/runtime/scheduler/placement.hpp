/// @file
/// Places actors by their messages. Decides when a worker takes a sample, and applies the plan.
///
///  - Join: a worker with many messages from and to other workers sends chatty actors to their
///    partners. They go to a worker with a lower number or with much more work, so that partners
///    do not swap places.
///  - Split: a worker that has no pause gives independent actors to a worker that requests work.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "runtime/scheduler/traffic_graph.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

/// @thread  The worker's.
class placement {
 public:
  explicit placement(worker& owner) noexcept : worker_(&owner), busy_since_(owner.now) {}

  /// Called before the turns of each round.
  void review() noexcept {
    if (worker_->now >= review_at_) {
      review_now();
    }
  }
  /// Called when the worker has run out of work.
  void note_pause() noexcept { has_paused_ = true; }

 private:
  // The samples for one purpose. After each one that moves no actor, the next is later and longer.
  struct attempts {
    std::int64_t next_at = INT64_MIN;
    unsigned failures = 0;
    actor_key witness = {};  // has left in the last migration
    unsigned returns = 0;    // migrations in a row whose witness has come back

    [[nodiscard]] bool is_due(std::int64_t now) noexcept;
  };
  struct open_sample {
    traffic_sample traffic;
    bool is_for_join;
    std::size_t entries_min;
    std::int64_t began;
    std::vector<std::int64_t> busy_ns;  // of all workers, at that time
  };

  void review_now() noexcept;
  [[nodiscard]] std::uint64_t new_crossings() const noexcept;
  [[nodiscard]] bool wants_join() noexcept;
  [[nodiscard]] bool wants_split() noexcept;
  void begin_sample(bool is_for_join);
  [[nodiscard]] bool is_complete(const open_sample& sample) const noexcept;
  void conclude(const open_sample& sample);
  void end_sample() noexcept;
  [[nodiscard]] std::vector<std::optional<std::int64_t>> spare_times(
      const open_sample& sample, std::int64_t sampling_ns) const;
  [[nodiscard]] bool join(const open_sample& sample, const traffic_graph& graph,
                          std::int64_t sampling_ns);
  [[nodiscard]] bool split(const traffic_graph& graph);

  worker* worker_;
  std::int64_t review_at_ = INT64_MIN;
  std::optional<open_sample> sample_;

  attempts joins_;
  std::uint64_t counted_crossings_ = 0;
  std::uint64_t counted_handled_ = 0;
  std::uint64_t counted_busy_ns_ = 0;
  std::int64_t counted_at_ = 0;

  attempts splits_;
  bool has_paused_ = false;
  std::int64_t busy_since_;
};

}  // namespace casty::detail
