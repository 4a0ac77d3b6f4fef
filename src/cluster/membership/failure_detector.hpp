/// @file
/// The φ-accrual failure detector: computes the silence after which a member counts as failed.
///
/// @source  Hayashibara et al. 2004, "The φ accrual failure detector", with the logistic
///          approximation of the normal distribution that Akka uses, too.
#pragma once

#include <deque>

#include "casty/core/duration.hpp"
#include "cluster/state/cluster_timing.hpp"

namespace casty::cluster {

/// The number of standard deviations after which φ reaches `phi`: 5.23 for 8.
[[nodiscard]] double deviations_until(double phi) noexcept;

/// Learns the usual interval between the heartbeats of one member.
class failure_detector {
 public:
  explicit failure_detector(const cluster_timing& timing);

  void add_interval(duration interval);
  /// φ reaches its threshold after this time without a message.
  [[nodiscard]] duration silence_max() const noexcept { return silence_max_; }

 private:
  void update() noexcept;

  duration acceptable_pause_;
  double deviation_min_;  // in seconds, as all numbers here
  double deviations_;
  std::size_t samples_max_;
  std::deque<double> intervals_;
  duration silence_max_;
};

}  // namespace casty::cluster
