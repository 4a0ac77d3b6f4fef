#include "observe/activity.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <tuple>
#include <vector>

#include "observe/actor_rows.hpp"
#include "observe/json_text.hpp"
#include "runtime/state/own_messages.hpp"

namespace casty::observe {

namespace {

constexpr std::size_t ranked_max = 10;

using bucket_counts = std::array<double, histogram_bounds.size() + 1>;

bucket_counts buckets_of(const metrics_snapshot& snapshot, std::string_view name) {
  bucket_counts sums = {};
  if (const metric* const found = snapshot.find(name)) {
    for (const metric_series& series : found->series) {
      for (std::size_t at = 0; at < series.buckets.size(); ++at) {
        sums.at(at) += static_cast<double>(series.buckets[at]);
      }
    }
  }
  return sums;
}

class interval {
 public:
  interval(const reading& earlier, const reading& later)
      : earlier_(earlier.metrics),
        later_(later.metrics),
        seconds_(std::max(static_cast<double>(later.taken_at - earlier.taken_at) / 1e9, 1e-3)) {}

  [[nodiscard]] double seconds() const noexcept { return seconds_; }
  [[nodiscard]] const metrics_snapshot& metrics() const noexcept { return later_; }
  [[nodiscard]] double rate(std::string_view name, const metric_labels& labels = {}) const {
    return (later_.value_of(name, labels) - earlier_.value_of(name, labels)) / seconds_;
  }

  /// The mean of a histogram, and the bound of the bucket with its 99th percentile.
  [[nodiscard]] std::string times_json(std::string_view name) const {
    bucket_counts counts = buckets_of(later_, name);
    std::ranges::transform(counts, buckets_of(earlier_, name), counts.begin(), std::minus());
    std::partial_sum(counts.begin(), counts.end(), counts.begin());
    if (counts.back() == 0) {
      return "null";
    }
    const auto at = static_cast<std::size_t>(
        std::ranges::lower_bound(counts, 0.99 * counts.back()) - counts.begin());
    return json_object(
        {{"mean", json_number(rate(name) * seconds_ / counts.back())},
         {"p99_below", at < histogram_bounds.size() ? json_number(histogram_bounds[at]) : "null"}});
  }

 private:
  const metrics_snapshot& earlier_;
  const metrics_snapshot& later_;
  double seconds_;
};

// The busy time grows when a round ends, so the age of the current one is added.
std::string workers_json(detail::worker_pool& system, const interval& span) {
  return json_array(system.workers, [&](const auto& each) {
    const metric_labels labels{{"worker", std::to_string(each->number)}};
    const double load = span.rate("casty_worker_busy_seconds_total", labels) +
                        span.rate("casty_worker_delay_seconds", labels);
    const std::optional<actor_row> blocker = blocker_of(*each);
    return json_object({{"number", std::to_string(each->number)},
                        {"load", json_number(std::clamp(load, 0.0, 1.0))},
                        {"running", blocker ? json_of(*blocker) : "null"}});
  });
}

std::string messages_json(const interval& span) {
  std::vector<std::tuple<double, double, std::string>> types;  // load, rate and name
  double own_load = 0;
  double own_rate = 0;
  for (const metric_series& each : span.metrics().find("casty_messages_handled_total")->series) {
    const double load = span.rate("casty_handler_seconds_total", each.labels);
    const double rate = span.rate("casty_messages_handled_total", each.labels);
    const std::string& name = each.labels.front().second;
    if (detail::is_own_label(name)) {
      own_load += is_attempt_of_call(name) ? 0 : load;  // a performer waits for its service
      own_rate += rate;
    } else if (load + rate > 0) {
      types.emplace_back(load, rate, name);
    }
  }
  if (own_load + own_rate > 0) {
    types.emplace_back(own_load, own_rate, "(casty's own)");
  }
  std::ranges::sort(types, std::greater());
  return json_array(at_most(ranked_max, types), [](const auto& each) {
    const auto& [load, rate, name] = each;
    return json_object(
        {{"name", json_string(name)}, {"rate", json_number(rate)}, {"load", json_number(load)}});
  });
}

// Performers that wait for their service would hide the actors that are busy. A shard actor also
// passes messages on to other nodes, so its name would suggest that its shard is here.
std::string actors_json(detail::worker_pool& system, std::int64_t now) {
  struct busy_row {
    std::string path;
    std::string_view message;
    double seconds;
  };
  constexpr std::string_view routing = "(routing to entities)";
  const auto ranking = system.measures.busiest.read(now);
  std::vector<busy_row> rows;
  for (const auto& [sampled, time] : ranking.items) {
    const std::string_view message = detail::name_of_label(sampled.message);
    const double seconds = static_cast<double>(time) / 1e9;
    const bool is_routed = message.starts_with("routed<");
    const auto same = std::ranges::find(rows, message, &busy_row::message);
    if (is_routed && same != rows.end()) {
      same->seconds += seconds;
    } else if (!is_attempt_of_call(message) && (is_routed || rows.size() < ranked_max)) {
      rows.push_back({is_routed ? std::string(routing) : shown_path_of(system, sampled.actor),
                      message, seconds});
    }
  }
  std::ranges::sort(rows, [](const busy_row& left, const busy_row& right) {
    return std::tie(right.seconds, left.path) < std::tie(left.seconds, right.path);
  });
  return json_array(at_most(ranked_max, rows), [&](const busy_row& each) {
    return json_object({{"shown_path", json_string(each.path)},
                        {"message", json_string(each.message)},
                        {"load", json_number(std::min(each.seconds / ranking.seconds, 1.0))}});
  });
}

std::string entity_types_json(const detail::system_measures& measures, std::int64_t now) {
  return json_array(living(measures.entity_types), [now](const auto& each) {
    const auto ranking = each->busiest.read(now);
    const auto rate_of = [&](std::uint64_t count) {
      return json_number(static_cast<double>(count) / ranking.seconds);
    };
    const std::string busiest = json_array(at_most(3, ranking.items), [&](const auto& entity) {
      return json_object({{"id", json_string(entity.key)}, {"rate", rate_of(entity.weight)}});
    });
    return json_object({{"name", json_string(each->type)},
                        {"entities", std::to_string(each->running)},
                        {"waiting", std::to_string(each->waiting)},
                        {"rate", rate_of(ranking.total)},
                        {"busiest", busiest}});
  });
}

// Only the types that have any.
std::string stored_work_json(const detail::system_measures& measures) {
  std::vector<std::string> rows;
  for (const auto& each : living(measures.entity_types)) {
    if (each->scheduled != 0 || each->late != 0 || each->open_deliveries != 0 ||
        each->poison_messages != 0 || each->failing_lists != 0) {
      rows.push_back(json_object({{"name", json_string(each->type)},
                                  {"scheduled", std::to_string(each->scheduled)},
                                  {"late", std::to_string(each->late)},
                                  {"open_deliveries", std::to_string(each->open_deliveries)},
                                  {"poison_messages", std::to_string(each->poison_messages)},
                                  {"failing_lists", std::to_string(each->failing_lists)}}));
    }
  }
  return json_array(rows);
}

// One row for each performer that has open calls or hung attempts.
std::string calls_json(const detail::system_measures& measures) {
  std::vector<std::string> rows;
  for (const auto& type : living(measures.hosted_types)) {
    for (const detail::call_meter& each : type->calls) {
      if (const std::int64_t hung = each.hung + each.abandoned; hung != 0 || each.open != 0) {
        const double age = static_cast<double>(each.oldest_ms) / 1000;
        rows.push_back(json_object({{"name", json_string(each.name)},
                                    {"entity_type", json_string(type->type)},
                                    {"open", std::to_string(each.open)},
                                    {"queued", std::to_string(each.queued)},
                                    {"hung", std::to_string(hung)},
                                    {"oldest_entity", json_string(each.oldest_entity.get())},
                                    {"oldest_seconds", json_number(age)}}));
      }
    }
  }
  return json_array(rows);
}

std::string json_of(const detail::loss_log& log, std::int64_t now) {
  return json_array(log.entries(), [now](const auto& each) {
    const std::int64_t age = std::max<std::int64_t>(now - each->last_at, 0);
    return json_object({{"actor", json_string(each->actor)},
                        {"message", json_string(each->message)},
                        {"reason", json_string(each->reason)},
                        {"count", std::to_string(each->count)},
                        {"seconds_ago", json_number(static_cast<double>(age) / 1e9)}});
  });
}

}  // namespace

std::string activity_json(detail::worker_pool& system, const reading& earlier,
                          const reading& later) {
  const interval span(earlier, later);
  const auto rate = [&](std::string_view name) { return json_number(span.rate(name)); };
  const metrics_snapshot& metrics = later.metrics;
  const double actors = metrics.value_of("casty_actors_started_total") -
                        metrics.value_of("casty_actors_stopped_total");
  return json_object(
      {{"interval_seconds", json_number(span.seconds())},
       {"rates", json_object({{"messages", rate("casty_messages_handled_total")},
                              {"dead_letters", rate("casty_dead_letters_total")},
                              {"asks", rate("casty_asks_total")},
                              {"ask_failures", rate("casty_ask_failures_total")},
                              {"actor_failures", rate("casty_actor_failures_total")},
                              {"journal_events", rate("casty_journal_events_total")}})},
       {"totals",
        json_object({{"actors", json_number(std::max(actors, 0.0))},
                     {"waiting", json_number(metrics.value_of("casty_messages_waiting"))},
                     {"stashed", json_number(metrics.value_of("casty_messages_stashed"))}})},
       {"times", json_object({{"ask", span.times_json("casty_ask_seconds")},
                              {"journal", span.times_json("casty_journal_seconds")}})},
       {"workers", workers_json(system, span)},
       {"messages", messages_json(span)},
       {"actors", actors_json(system, later.taken_at)},
       {"stored_work", stored_work_json(system.measures)},
       {"calls", calls_json(system.measures)},
       {"entity_types", entity_types_json(system.measures, later.taken_at)}});
}

std::string losses_json(const detail::system_services& system) {
  const std::int64_t now = system.now().count();
  return json_object({{"failures", json_of(system.measures.actor_failures, now)},
                      {"dead_letters", json_of(system.measures.dead_letters, now)}});
}

}  // namespace casty::observe
