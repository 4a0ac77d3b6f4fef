// Searches a snapshot of metrics, and writes it for Prometheus.
#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <string>

#include "casty/runtime/metrics.hpp"
#include "runtime/services/printable_text.hpp"

namespace casty {

namespace {

std::string number_text(double number) {
  std::array<char, 400> digits = {};  // any double without an exponent
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number,
                                       std::chars_format::fixed)
                             .ptr};
}

// The format knows only the escapes `\\`, `\"` and `\n`, so the visible escapes are escaped again.
void append_escaped(std::string& to, std::string_view text, std::string_view quoted) {
  std::string printable;
  detail::append_printable(printable, text);
  detail::append_printable(to, printable, quoted);
}

void append_sample(std::string& to, const std::string& name, const metric_labels& labels,
                   double value) {
  to += name;
  for (std::size_t at = 0; at < labels.size(); ++at) {
    to += (at == 0 ? "{" : ",") + labels[at].first + "=\"";
    append_escaped(to, labels[at].second, "\\\"");
    to += at + 1 == labels.size() ? "\"}" : "\"";
  }
  to += ' ' + number_text(value) + '\n';
}

void append_histogram(std::string& to, const std::string& name, const metric_series& series) {
  metric_labels labels = series.labels;
  labels.emplace_back("le", "");
  double count = 0;
  for (std::size_t at = 0; at <= histogram_bounds.size(); ++at) {
    count += at < series.buckets.size() ? static_cast<double>(series.buckets[at]) : 0;
    labels.back().second =
        at < histogram_bounds.size() ? number_text(histogram_bounds[at]) : "+Inf";
    append_sample(to, name + "_bucket", labels, count);
  }
  append_sample(to, name + "_sum", series.labels, series.value);
  append_sample(to, name + "_count", series.labels, count);
}

}  // namespace

const metric* metrics_snapshot::find(std::string_view name) const noexcept {
  const auto found = std::ranges::find(metrics, name, &metric::name);
  return found == metrics.end() ? nullptr : &*found;
}

double metrics_snapshot::value_of(std::string_view name, const metric_labels& labels) const {
  double sum = 0;
  if (const metric* const found = find(name)) {
    for (const metric_series& series : found->series) {
      const auto has = [&](const auto& label) {
        return std::ranges::find(series.labels, label) != series.labels.end();
      };
      sum += std::ranges::all_of(labels, has) ? series.value : 0;
    }
  }
  return sum;
}

std::string to_prometheus(const metrics_snapshot& snapshot) {
  constexpr std::array<const char*, 3> kinds{" counter\n", " gauge\n", " histogram\n"};
  std::string text;
  for (const metric& each : snapshot.metrics) {
    text += "# HELP " + each.name + ' ';
    append_escaped(text, each.help, "\\");
    text += "\n# TYPE " + each.name + kinds.at(static_cast<std::size_t>(each.kind));
    for (const metric_series& series : each.series) {
      if (each.kind == metric_kind::histogram) {
        append_histogram(text, each.name, series);
      } else {
        append_sample(text, each.name, series.labels, series.value);
      }
    }
  }
  return text;
}

}  // namespace casty
