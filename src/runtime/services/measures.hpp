/// @file
/// The measurements of a system that belong to no single worker.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/services/failure_runs.hpp"
#include "runtime/services/loss_log.hpp"
#include "runtime/services/metric_list.hpp"
#include "runtime/services/overload_cause.hpp"
#include "runtime/services/stuck_reasons.hpp"
#include "runtime/services/top_list.hpp"
#include "runtime/state/worker_stats.hpp"

namespace casty {
struct span;
}  // namespace casty

namespace casty::detail {

/// A handler or an operation of a journal counts as stalled after this time.
inline constexpr std::int64_t stall_ns = 1'000'000'000;
/// The shortest time between two log lines about stalls of one kind.
inline constexpr std::int64_t stall_log_interval_ns = 10'000'000'000;

/// For the log: rounded down to tenths.
[[nodiscard]] inline double rounded_seconds(std::int64_t nanoseconds) noexcept {
  const std::int64_t tenths = nanoseconds / 100'000'000;
  return static_cast<double>(tenths) / 10;
}

/// Lets one of several threads write a line in each `stall_log_interval_ns`.
class log_limit {
 public:
  [[nodiscard]] bool allows(std::int64_t now,
                            std::int64_t interval_ns = stall_log_interval_ns) noexcept {
    std::int64_t next = next_at_.load(std::memory_order_relaxed);
    return now >= next && next_at_.compare_exchange_strong(next, now + interval_ns);
  }

 private:
  std::atomic<std::int64_t> next_at_ = INT64_MIN;
};

/// A value behind a mutex.
template <class Value>
class locked {
 public:
  [[nodiscard]] Value get() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }
  template <class Change>
  auto change(const Change& apply) {
    const std::lock_guard lock(mutex_);
    return apply(value_);
  }

 private:
  mutable std::mutex mutex_;
  Value value_ = {};
};

struct stall {
  std::string actor;
  std::string activity;  // the type of the message, or the operation of the journal
  std::int64_t lasted_ns = 0;
  std::int64_t seen_at = 0;
};

struct sampled_actor {
  actor_handle actor;
  message_label message = other_label;  // of the last sample

  friend bool operator==(const sampled_actor& left, const sampled_actor& right) noexcept {
    return left.actor == right.actor;
  }
};

/// The last entity of a type that had some kind of trouble.
struct entity_trouble {
  std::string entity;
  std::string_view effect;  // completes a sentence about the entity
  std::int64_t seen_at = 0;
};

/// One type of entities on this node. Its shard actors write it.
struct entity_meter {
  /// About one message in so many is sampled.
  static constexpr std::uint32_t sampling_interval = 64;

  // Constant once the meter is listed.
  std::string type;
  bool is_singleton = false;
  std::function<std::uint32_t(std::string_view id)> shard_of;

  std::atomic<std::int64_t> running = 0;
  std::atomic<std::uint64_t> starts = 0;
  std::atomic<std::int64_t> waiting = 0;  // messages for which no owner is ready
  top_list<std::string> busiest;          // messages by id
  log_limit queue_log;

  std::atomic<std::uint64_t> skipped_asks = 0;
  std::atomic<std::uint64_t> refused_asks = 0;
  std::atomic<std::uint64_t> held_messages = 0;
  std::atomic<std::uint64_t> delayed_moves = 0;
  locked<std::optional<entity_trouble>> overload;
  locked<std::optional<entity_trouble>> delayed_move;
  log_limit overload_log;
  log_limit overflow_log;
  log_limit overtaking_log;

  // Sums over the wake lists: see `wake_figures`.
  std::atomic<std::int64_t> scheduled = 0;
  std::atomic<std::int64_t> late = 0;
  std::atomic<std::int64_t> open_deliveries = 0;
  std::atomic<std::int64_t> poison_messages = 0;
  locked<std::map<std::uint32_t, std::string>> poison_entities;  // one for each shard
  std::atomic<std::int64_t> failing_lists = 0;
  log_limit wake_log;
  log_limit delivery_log;
  log_limit clock_log;

  // The parts of `refused_asks`, by `overload_cause`.
  std::array<std::atomic<std::uint64_t>, overload_causes> refusals = {};

  std::atomic<std::int64_t> long_replays = 0;  // running or waiting: see `replay_turn`
  // The idempotency keys of the running entities, and their memory.
  std::atomic<std::int64_t> keys = 0;
  std::atomic<std::int64_t> key_bytes = 0;

  std::atomic<bool> is_paused = false;  // by an import, in any shard of this node
  locked<std::optional<entity_trouble>> unfinished_erasure;
  locked<std::optional<entity_trouble>> incomplete_erasure;
  log_limit erasure_log;
};

/// The calls of one kind that the entities of a type have offered on this node.
struct call_meter {
  std::string name;  // constant
  std::atomic<std::int64_t> open = 0;
  std::atomic<std::int64_t> oldest_ms = 0;
  locked<std::string> oldest_entity;  // its id
  std::atomic<std::int64_t> queued = 0;
  std::atomic<std::int64_t> hung = 0;  // attempts that keep their slot beyond their timeout
  locked<std::string> hung_entity;     // the id of one of them
  std::atomic<std::int64_t> abandoned = 0;
  std::atomic<std::uint64_t> failures = 0;
  std::atomic<std::uint64_t> unanswered = 0;
  locked<std::map<std::string, std::string>> last_failures;  // of open calls, by their item
  log_limit log;
  log_limit hang_log;
  log_limit end_log;
};

/// Of the entities of one `behaviors::entity`.
struct hosted_meter {
  std::string type;  // constant, like the size of `calls`
  std::deque<call_meter> calls;
  std::atomic<std::uint64_t> failed_commands = 0;
  // See snapshot_walk.hpp.
  std::atomic<std::int64_t> unwalked_shards = 0;
  std::atomic<std::uint64_t> walked_entities = 0;
  std::atomic<std::uint64_t> stale_snapshots = 0;  // that were only reported
  std::atomic<std::uint64_t> corrected_snapshots = 0;
  std::atomic<std::uint64_t> unrepeatable_replays = 0;
  std::atomic<bool> walk_awaits_version = false;
  log_limit log;
};

struct journal_name {
  std::string name;
  std::function<std::optional<std::uint64_t>()>
      commits;  // nothing: the journal does not count them
};

/// @thread  Any.
struct system_measures {
  using shared_counter = std::atomic<std::uint64_t>;
  using span_hook = std::function<void(const span&)>;

  // By `message_label`.
  std::array<shared_counter, message_labels_max> handler_ns = {};
  std::array<shared_counter, message_labels_max> failures = {};
  std::array<shared_counter, 64> ask_failures = {};  // by `errc`

  // Asks of threads, see ask_times.cpp.
  shared_counter thread_asks = 0;
  std::atomic<std::int64_t> time_future_at = INT64_MIN;
  std::mutex timed_future_mutex;
  std::int64_t timed_future_since = 0;
  time_histogram future_times;

  std::mutex sampler_mutex;
  top_list<sampled_actor> busiest;  // nanoseconds
  locked<std::optional<stall>> long_handler;
  locked<std::optional<stall>> slow_journal;
  log_limit dead_letter_log;
  log_limit journal_log;
  log_limit poison_log;
  log_limit lost_work_log;
  std::atomic<bool> has_too_many_keys = false;  // see key_memory.hpp
  log_limit lost_failure_log;
  log_limit twin_log;
  locked<std::set<const void*>> unproven_states;  // the types that were logged
  stuck_reasons stuck_work;
  log_limit refusal_log;                      // of commands beyond a limit of stored messages
  locked<std::set<const void*>> newer_types;  // the labels of stored types that were logged

  failure_runs failing_asks;      // by the request, or the distributed data
  failure_runs failing_journals;  // by the name of the journal
  failure_runs failing_entities;  // by their type
  std::atomic<std::int64_t> next_failed_ask_at = INT64_MIN;  // earlier ones are not described

  // Losses are only kept for an observer.
  std::atomic<bool> is_observed = false;
  loss_log dead_letters;
  loss_log actor_failures;
  locked<std::weak_ptr<void>> observer;
  std::atomic<bool> is_ready_without_observer = false;  // a node with `storage` has started
  // The node needs other nodes or a store to become a member, and is none now.
  std::atomic<bool> awaits_cluster = false;

  // The journal with the number `n` is at position `n - 1` of both.
  std::array<std::atomic<const void*>, named_journals_max> named_journals = {};
  locked<std::vector<journal_name>> journal_names;

  locked<std::vector<std::weak_ptr<entity_meter>>> entity_types;
  locked<std::vector<std::weak_ptr<hosted_meter>>> hosted_types;
  locked<std::vector<std::weak_ptr<metric_source>>> sources;

  locked<std::shared_ptr<const span_hook>> spans_to;
  std::atomic<double> traced_share = 0;

  locked<std::set<std::string>> empty_receivers;  // the types whose empty id was logged

  /// True for the first caller with this key, who then writes a line that the log has only once.
  [[nodiscard]] bool is_first_report(std::string key) {
    return reported.change([&key](auto& keys) { return keys.insert(std::move(key)).second; });
  }
  locked<std::set<std::string>> reported;
  // The mailboxes that have dropped a message lately, with the time of the last one.
  locked<std::map<std::pair<const void*, std::uint32_t>, std::int64_t>> dropping_mailboxes;
  log_limit unseen_failure_log;
};

/// The objects of a list that still exist.
template <class Object>
[[nodiscard]] std::vector<std::shared_ptr<Object>> living(
    const locked<std::vector<std::weak_ptr<Object>>>& list) {
  std::vector<std::shared_ptr<Object>> found;
  for (const std::weak_ptr<Object>& each : list.get()) {
    if (std::shared_ptr<Object> object = each.lock()) {
      found.push_back(std::move(object));
    }
  }
  return found;
}

template <class Object, class Added>
void enlist(locked<std::vector<std::weak_ptr<Object>>>& list, const std::shared_ptr<Added>& added) {
  list.change([&](auto& objects) {
    std::erase_if(objects, [](const auto& each) { return each.expired(); });
    objects.push_back(added);
  });
}

}  // namespace casty::detail
