/// @file
/// The metrics of an actor system: a snapshot, and its text for Prometheus.
///
/// Not part of `casty/actor.hpp`. docs/reference/metrics-list.md lists the metrics.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace casty {

class actor_system;

enum class metric_kind : std::uint8_t { counter, gauge, histogram };

/// Names of labels, with their values.
using metric_labels = std::vector<std::pair<std::string, std::string>>;

/// The upper bounds of the buckets of all histograms, in seconds. A last bucket has no bound.
inline constexpr std::array<double, 11> histogram_bounds{0.000016, 0.000064, 0.000256, 0.001024,
                                                         0.004096, 0.016384, 0.065536, 0.262144,
                                                         1.048576, 4.194304, 16.777216};

/// The value of a metric for one combination of labels.
struct metric_series {
  metric_labels labels = {};
  double value = 0;  ///< of a histogram: the sum of its observations
  /// Of a histogram: the number of observations in each bucket, without those of lower buckets.
  std::vector<std::uint64_t> buckets = {};
};

struct metric {
  std::string name = {};  ///< begins with `casty_`
  metric_kind kind = metric_kind::counter;
  std::string help = {};
  std::vector<metric_series> series = {};
};

struct metrics_snapshot {
  std::vector<metric> metrics = {};

  /// Null if there is no such metric.
  [[nodiscard]] const metric* find(std::string_view name) const noexcept;
  /// The sum over all series of a metric that have these labels; 0 if there is none.
  [[nodiscard]] double value_of(std::string_view name, const metric_labels& labels = {}) const;
};

/// Reads the metrics of a system, also after it has terminated. The counters of messages equal
/// `counts()` after `drain`.
///
/// @cost    Takes no time from the workers. A node asks the thread of its network for the state of
///          the cluster, and leaves those metrics out if that takes more than a second.
/// @thread  Any.
[[nodiscard]] metrics_snapshot metrics_of(actor_system& system);

/// Writes the text format 0.0.4 of Prometheus.
[[nodiscard]] std::string to_prometheus(const metrics_snapshot& snapshot);

}  // namespace casty
