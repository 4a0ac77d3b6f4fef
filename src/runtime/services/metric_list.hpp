/// @file
/// Collects the metrics of all layers into a snapshot.
#pragma once

#include <string_view>

#include "casty/runtime/metrics.hpp"
#include "runtime/state/counter.hpp"

namespace casty::detail {

struct metric_info {
  std::string_view name;  // without `casty_`; a counter ends with `_total`
  std::string_view help;
};

/// Values with equal names and labels add up.
class metric_list {
 public:
  template <class Number>
  void add(const metric_info& info, const metric_labels& labels, const Number& value) {
    series_of(info, false, labels).value += static_cast<double>(value);
  }
  void add(const metric_info& info, const metric_labels& labels, const time_histogram& times);
  void append(const metric_list& other);

  [[nodiscard]] const metrics_snapshot& snapshot() const noexcept { return snapshot_; }

 private:
  [[nodiscard]] metric_series& series_of(const metric_info& info, bool is_histogram,
                                         const metric_labels& labels);

  metrics_snapshot snapshot_;
};

/// A layer above the runtime that has metrics.
///
/// @thread  Any.
class metric_source {
 public:
  virtual ~metric_source() = default;
  virtual void add_metrics(metric_list& to) = 0;
};

/// Types of entities with labels of their own. All further ones share the label `other`.
inline constexpr std::size_t entity_type_labels_max = 64;

}  // namespace casty::detail
