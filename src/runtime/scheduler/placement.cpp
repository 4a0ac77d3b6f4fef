#include "runtime/scheduler/placement.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "runtime/scheduler/migration.hpp"
#include "runtime/scheduler/network_worker.hpp"
#include "runtime/scheduler/placement_plan.hpp"
#include "runtime/scheduler/worker_pool.hpp"

namespace casty::detail {

namespace {

// The programs of `bench/run savina` have chosen these values.
constexpr std::int64_t review_interval_ns = 10'000;
// A worker looks for chatty actors after so many crossings, if they have followed each other fast.
constexpr std::uint64_t crossings_min = 32;
constexpr std::int64_t crossing_gap_ns_max = 250'000;
// If they are a small part of its messages, it looks only rarely.
constexpr std::uint64_t messages_per_crossing_max = 16;
constexpr std::int64_t rare_join_interval_ns = 20'000'000;
// Among so many runnable actors, messages cross in batches, and a join would move arbitrary parts
// of their groups: see `bench_over_relaxation`.
constexpr unsigned crowd_min = 1024;
constexpr std::int64_t crowd_pause_ns = 50'000'000;
// A worker looks for independent actors after this time without a pause.
constexpr std::int64_t busy_before_split_ns = 500'000;
constexpr std::int64_t busy_per_runnable_ns = 30'000;
// The size of a first sample. It grows with the runnable actors, and each failure doubles it.
constexpr std::size_t join_entries_per_actor = 8;
constexpr std::size_t split_entries_per_actor = 64;
constexpr std::size_t sample_entries_max = 65'536;
constexpr std::size_t first_sample_entries = 1024;
constexpr std::int64_t first_sample_ns = 20'000;
constexpr unsigned sample_failures_max = 6;
constexpr std::int64_t sample_ns_max = 4'000'000;
// The pause after actors have come back. It doubles each time, up to some 4 s.
constexpr std::int64_t first_return_pause_ns = 1'000'000;
constexpr unsigned returns_max = 13;
// A worker whose round has lasted longer has long turns, and gets no further actors.
constexpr std::int64_t open_round_ns_max = 100'000;

[[nodiscard]] std::int64_t busy_ns_of(const worker& other, std::int64_t now) noexcept {
  const auto ended_ns = static_cast<std::int64_t>(other.stats.busy_ns);
  return ended_ns + other.stats.round_age(now);
}

[[nodiscard]] bool runs_network(const worker& other) noexcept {
  return polls_network(other) && other.system.platform.scheduler->has_io_driver();
}

[[nodiscard]] std::int64_t time_of_reading(const traffic_sample& sample) noexcept {
  std::int64_t least = INT64_MAX;
  for (int attempt = 0; attempt < 4; ++attempt) {
    const std::int64_t first_reading = sample.now();
    least = std::min(least, sample.now() - first_reading);
  }
  return least;
}

// Proxies stay on the worker that runs the network. Their paths are not below "/user".
[[nodiscard]] bool is_proxy(const cell* actor) noexcept {
  return actor->parent == nullptr && actor->rare != nullptr && actor->rare->path != nullptr &&
         actor->rare->path->above == nullptr;
}

[[nodiscard]] leaving_actors actors_of(const traffic_graph& graph,
                                       std::span<const std::uint32_t> chosen) {
  leaving_actors actors;
  for (const std::uint32_t node : chosen) {
    actors.add(const_cast<cell*>(graph.nodes[node].actor.actor));
  }
  for (const traffic_graph::node& each : graph.nodes) {
    actors.keep_unless_added(each.actor.actor);
  }
  actors.add_idle_children();
  return actors;
}

}  // namespace

bool placement::attempts::is_due(std::int64_t now) noexcept {
  if (now >= next_at && witness.actor != nullptr) {
    returns = lives_here(std::exchange(witness, {})) ? std::min(returns + 1, returns_max) : 0;
    next_at = returns == 0 ? now : now + (first_return_pause_ns << (returns - 1));
  }
  return now >= next_at;
}

void placement::review_now() noexcept {
  try {
    if (sample_ && is_complete(*sample_)) {
      conclude(*sample_);
      end_sample();
    } else if (!sample_ && worker_->may_begin_migration()) {
      if (const bool is_for_join = wants_join(); is_for_join || wants_split()) {
        begin_sample(is_for_join);
      }
    }
  } catch (const std::bad_alloc&) {  // the actors stay where they are
    end_sample();
  }
  review_at_ = sample_ ? INT64_MIN : worker_->now + review_interval_ns;
}

std::uint64_t placement::new_crossings() const noexcept {
  return worker_->exchanged.sent + worker_->exchanged.received - counted_crossings_;
}

bool placement::wants_join() noexcept {
  const std::uint64_t crossings = new_crossings();
  if (crossings < crossings_min || runs_network(*worker_)) {
    return false;
  }
  counted_crossings_ += crossings;
  const std::int64_t elapsed = worker_->now - std::exchange(counted_at_, worker_->now);
  const std::uint64_t handled =
      worker_->handled - std::exchange(counted_handled_, worker_->handled);
  const std::uint64_t busy_ns = worker_->stats.busy_ns;
  const auto own_ns = static_cast<std::int64_t>(busy_ns - std::exchange(counted_busy_ns_, busy_ns));
  // The first worker sends actors only to a worker with twice its work: see `spare_times`.
  if (worker_->number == 0 && 2 * own_ns > elapsed) {
    return false;
  }
  if (elapsed > static_cast<std::int64_t>(crossings) * crossing_gap_ns_max) {
    joins_.failures = 0;
    return false;
  }
  if (handled > crossings * messages_per_crossing_max) {
    joins_.failures = 0;
    if (worker_->now < joins_.next_at + rare_join_interval_ns) {
      return false;
    }
  }
  if (joins_.is_due(worker_->now) && worker_->runnable().count(crowd_min) == crowd_min) {
    joins_.next_at = worker_->now + crowd_pause_ns;
  }
  return worker_->now >= joins_.next_at;
}

bool placement::wants_split() noexcept {
  const std::int64_t now = worker_->now;
  if (std::exchange(has_paused_, false)) {
    busy_since_ = now;
    splits_.failures = 0;
  }
  if (now - busy_since_ < busy_before_split_ns || now < splits_.next_at ||
      pool_of(worker_->system).workers_wanting_work.load(std::memory_order_relaxed) == 0 ||
      worker_->runnable().count(2) < 2 || !splits_.is_due(now)) {
    return false;
  }
  // A short burst of many actors would end before it has paid for its sample.
  const auto affordable = static_cast<unsigned>(
      std::min<std::int64_t>((now - busy_since_) / busy_per_runnable_ns, sampled_runnable_max));
  if (worker_->runnable().count(affordable + 1) > affordable) {
    splits_.next_at = now + (affordable * busy_per_runnable_ns / 4);
    return false;
  }
  return true;
}

void placement::begin_sample(bool is_for_join) {
  const std::size_t entries_min = worker_->runnable().count(sampled_runnable_max) *
                                  (is_for_join ? join_entries_per_actor : split_entries_per_actor);
  const std::size_t entries = std::max(entries_min, first_sample_entries)
                              << (is_for_join ? 0 : splits_.failures);
  open_sample& sample = sample_.emplace(open_sample{
      traffic_sample(*worker_->system.platform.clock, std::min(entries, sample_entries_max)),
      is_for_join,
      entries_min,
      worker_->now,
      {}});
  for (unsigned number = 0; is_for_join && number < pool_of(worker_->system).workers.size();
       ++number) {
    sample.busy_ns.push_back(busy_ns_of(*pool_of(worker_->system).workers[number], sample.began));
  }
  worker_->traffic = &sample.traffic;
}

void placement::end_sample() noexcept {
  worker_->traffic = nullptr;
  sample_.reset();
}

bool placement::is_complete(const open_sample& sample) const noexcept {
  const std::int64_t elapsed = worker_->now - sample.began;
  return sample.traffic.is_full() || elapsed >= sample_ns_max ||
         (sample.is_for_join ? new_crossings() >= crossings_min &&
                                   sample.traffic.entries().size() >= sample.entries_min &&
                                   elapsed >= first_sample_ns << joins_.failures
                             : has_paused_);
}

void placement::conclude(const open_sample& sample) {
  const std::span<const traffic_entry> entries = sample.traffic.entries();
  const std::int64_t clock_ns = time_of_reading(sample.traffic);
  const std::int64_t sampling_ns =
      clock_ns * std::ranges::count(entries, traffic_entry::kind::turn, &traffic_entry::type);
  traffic_graph graph = graph_of(entries, clock_ns);
  for (traffic_graph::node& each : graph.nodes) {
    const cell* const actor = each.actor.actor;
    const bool is_own = lives_here(each.actor);
    each.may_leave = is_own && may_leave(actor) && !is_proxy(actor);
    each.is_runnable = is_own && (actor->flags & scheduled) != 0;
  }
  const bool has_moved = worker_->may_begin_migration() &&
                         (sample.is_for_join ? join(sample, graph, sampling_ns) : split(graph));

  // The cost is estimated, because a measured one would include the time of other processes.
  constexpr std::int64_t entry_ns = 60;
  constexpr std::int64_t node_ns = 100;
  const std::int64_t cost_ns =
      sampling_ns + (std::ssize(entries) * entry_ns) + (std::ssize(graph.nodes) * node_ns);
  attempts& made = sample.is_for_join ? joins_ : splits_;
  made.failures = has_moved ? 0 : std::min(made.failures + 1, sample_failures_max);
  // Samples that fail take 1/64 of the time. Crossings cost more, so the first joins follow sooner.
  const unsigned doublings = sample.is_for_join || has_moved ? made.failures : sample_failures_max;
  worker_->restart_round();
  made.next_at = worker_->now + (cost_ns << doublings);
}

std::vector<std::optional<std::int64_t>> placement::spare_times(const open_sample& sample,
                                                                std::int64_t sampling_ns) const {
  const std::int64_t now = sample.traffic.now();
  const std::int64_t elapsed_ns = worker_->now - sample.began - sampling_ns;
  const std::int64_t own_ns = busy_ns_of(*worker_, worker_->now) - sample.busy_ns[worker_->number];
  // The little work of a worker that is mostly idle fits anywhere.
  const std::int64_t least_ns = 4 * own_ns < elapsed_ns ? elapsed_ns / 8 : 0;
  std::vector<std::optional<std::int64_t>> spare_ns(sample.busy_ns.size());
  for (const auto& other : pool_of(worker_->system).workers) {
    // The network may take as much time as the actors, and does not count as busy time.
    const std::int64_t busy_ns = (runs_network(*other) ? 2 : 1) *
                                 (busy_ns_of(*other, worker_->now) - sample.busy_ns[other->number]);
    if (other.get() != worker_ && (other->number < worker_->number || busy_ns > 2 * own_ns) &&
        !other->has_long_turns() && other->stats.round_age(now) <= open_round_ns_max) {
      spare_ns[other->number] = std::max((elapsed_ns - busy_ns) * 3 / 4, least_ns);
    }
  }
  return spare_ns;
}

bool placement::join(const open_sample& sample, const traffic_graph& graph,
                     std::int64_t sampling_ns) {
  const worker_pool& pool = pool_of(worker_->system);
  const join_plan plan = plan_join(graph, spare_times(sample, sampling_ns),
                                   worker_->inbox->last_sender.load(std::memory_order_relaxed));
  // Actors that are on their way to this worker may be the partners.
  if (plan.nodes.empty() || worker_->inbox->expects_actors() ||
      !worker_->send_actors(actors_of(graph, plan.nodes), *pool.workers[plan.worker]->inbox)) {
    return false;
  }
  joins_.witness = graph.nodes[plan.nodes.front()].actor;
  return true;
}

bool placement::split(const traffic_graph& graph) {
  const std::vector<std::uint32_t> nodes = plan_split(graph);
  if (has_paused_ || nodes.empty() || !worker_->offer_actors(actors_of(graph, nodes))) {
    return false;
  }
  splits_.witness = graph.nodes[nodes.front()].actor;
  return true;
}

}  // namespace casty::detail
