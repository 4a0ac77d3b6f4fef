#include "runtime/services/metric_list.hpp"

#include <algorithm>
#include <string>

namespace casty::detail {

metric_series& metric_list::series_of(const metric_info& info, bool is_histogram,
                                      const metric_labels& labels) {
  const std::string name = "casty_" + std::string(info.name);
  std::vector<metric>& metrics = snapshot_.metrics;
  auto family = std::ranges::find(metrics, name, &metric::name);
  if (family == metrics.end()) {
    const metric_kind kind = is_histogram               ? metric_kind::histogram
                             : name.ends_with("_total") ? metric_kind::counter
                                                        : metric_kind::gauge;
    family = metrics.insert(family, {name, kind, std::string(info.help)});
  }
  const auto known = std::ranges::find(family->series, labels, &metric_series::labels);
  return known != family->series.end() ? *known
                                       : family->series.emplace_back(metric_series{labels});
}

void metric_list::add(const metric_info& info, const metric_labels& labels,
                      const time_histogram& times) {
  static_assert(std::tuple_size_v<decltype(times.buckets)> == histogram_bounds.size() + 1);
  metric_series& series = series_of(info, true, labels);
  series.buckets.resize(times.buckets.size());
  for (std::size_t at = 0; at < times.buckets.size(); ++at) {
    series.buckets[at] += times.buckets[at];
  }
  series.value += static_cast<double>(times.sum_ns) / 1e9;
}

void metric_list::append(const metric_list& other) {
  const std::vector<metric>& added = other.snapshot_.metrics;
  snapshot_.metrics.insert(snapshot_.metrics.end(), added.begin(), added.end());
}

}  // namespace casty::detail
