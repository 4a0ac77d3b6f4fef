#include "ddata/shard/data_metrics.hpp"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <map>
#include <span>
#include <string_view>

#include "runtime/services/printable_text.hpp"

namespace casty::ddata {

namespace {

using ranking = std::uint64_t (*)(const listed_structure&);

// Each ranking gives so many structures a label of their own.
constexpr std::size_t labels_per_ranking = 16;
constexpr std::string_view label_of_rest = "other";

void add_up(listed_structure& sum, const listed_structure& added) noexcept {
  sum.size += added.size;
  sum.holders += added.holders;
  sum.waiters += added.waiters;
  sum.producers += added.producers;
  sum.delayed += added.delayed;
  sum.failed += added.failed;
  sum.age_ns = std::max(sum.age_ns, added.age_ns);
}

// The leading structures of a kind by their labels, and the sum of the rest. Backslashes are
// escaped, too, so that two names never get the same label.
std::map<std::string, listed_structure> by_label(const std::vector<listed_structure>& structures,
                                                 data_kind kind,
                                                 std::initializer_list<ranking> rankings) {
  std::vector<const listed_structure*> candidates;
  for (const listed_structure& each : structures) {
    if (kind_in(each.id) == kind) {
      candidates.push_back(&each);
    }
  }
  std::map<std::string, listed_structure> labeled;
  std::span<const listed_structure*> rest(candidates);
  for (const ranking rank : rankings) {
    const auto leading = rest.first(std::min(rest.size(), labels_per_ranking));
    std::ranges::partial_sort(
        rest, rest.begin() + std::ssize(leading), [rank](const auto* left, const auto* right) {
          return rank(*left) != rank(*right) ? rank(*left) > rank(*right) : left->id < right->id;
        });
    for (const listed_structure* const each : leading) {
      if (rank(*each) != 0) {
        std::string label;
        detail::append_printable(label, each->id.substr(1), "\\");
        add_up(labeled[label], *each);
        rest = rest.subspan(1);
      }
    }
  }
  listed_structure& sum = labeled[std::string(label_of_rest)];
  for (const listed_structure* const each : rest) {
    add_up(sum, *each);
  }
  return labeled;
}

void add_queue_metrics(detail::metric_list& to, const std::string& type, const std::string& name,
                       const listed_structure& queue) {
  const auto add_elements = [&](const char* state, std::uint64_t count) {
    to.add({"data_queue_elements", "Elements of the distributed queues that this node owns."},
           {{"data", type}, {"name", name}, {"state", state}}, count);
  };
  const auto add_waiters = [&](const char* role, std::uint64_t count) {
    to.add({"data_queue_waiters", "Calls that wait for an element, or for capacity."},
           {{"data", type}, {"name", name}, {"role", role}}, count);
  };
  add_elements("ready", static_cast<std::uint64_t>(queue.size));
  add_elements("reserved", queue.holders);
  add_elements("delayed", queue.delayed);
  add_elements("failed", queue.failed);
  add_waiters("consumer", queue.waiters);
  add_waiters("producer", queue.producers);
  to.add({"data_queue_age_seconds", "A lower bound of the age of the oldest ready element."},
         {{"data", type}, {"name", name}}, static_cast<double>(queue.age_ns) / 1e9);
}

}  // namespace

metered_shard::metered_shard(data_metrics& metrics, std::uint32_t number, const shard_state& state,
                             std::shared_ptr<const detail::shard_token> token)
    : metrics_(&metrics), number_(number), token_(std::move(token)), state_(&state) {
  const std::lock_guard lock(metrics_->mutex_);
  metrics_->metered_.push_back(this);
}

metered_shard::~metered_shard() {
  const std::lock_guard lock(metrics_->mutex_);
  std::erase(metrics_->metered_, this);
}

std::vector<bool> data_metrics::started(std::size_t num_shards) {
  std::vector<bool> found(num_shards);
  const std::lock_guard lock(mutex_);
  for (const metered_shard* const each : metered_) {
    if (!each->token_->is_retired && each->number_ < num_shards) {
      found[each->number_] = true;
    }
  }
  return found;
}

// Without the member lease, another node may own the shards already.
std::vector<listed_structure> data_metrics::collect(std::size_t& feed_bytes) {
  std::vector<listed_structure> structures;
  const std::lock_guard lock(mutex_);
  for (metered_shard* const each : metered_) {
    if (!each->token_->is_retired && services_->shards.has_lease()) {
      const std::lock_guard reading(each->mutex_);
      feed_bytes += each->state_->subscriptions().bytes();
      each->state_->subscriptions().list(structures, {});
      each->state_->claims().list(structures, {}, each->times_, services_->sessions.exact_now());
    }
  }
  return structures;
}

void data_metrics::add_metrics(detail::metric_list& to) {
  const ranking by_length = [](const listed_structure& each) {
    return static_cast<std::uint64_t>(each.size);
  };
  const ranking by_age = [](const listed_structure& each) { return each.age_ns; };
  const ranking by_other_counts = [](const listed_structure& each) {
    return each.holders + each.delayed + each.failed + each.waiters + each.producers;
  };
  const ranking by_waiters = [](const listed_structure& each) { return each.waiters; };

  std::size_t feed_bytes = 0;
  const std::vector<listed_structure> structures = collect(feed_bytes);
  const metric_labels object{{"data", type_}};
  to.add({"data_feed_bytes", "Recent messages and changes in the shards that this node owns."},
         object, feed_bytes);
  to.add({"data_subscriptions", "Subscriptions and watches of the actors of this node."}, object,
         subscribers_.actors.load());
  to.add({"data_delivered_total", "Messages and changes that this node has given to subscribers."},
         object, subscribers_.delivered.load());
  to.add({"data_gaps_total", "Gaps that this node has reported to subscribers."}, object,
         subscribers_.gaps.load());
  for (const auto& [name, topic] : by_label(structures, data_kind::topic, {by_length})) {
    to.add({"data_topic_subscribers", "Actors and entities of the topics that this node owns."},
           {{"data", type_}, {"name", name}}, topic.size);
  }
  for (const auto& [name, queue] :
       by_label(structures, data_kind::queue, {by_length, by_age, by_other_counts})) {
    add_queue_metrics(to, type_, name, queue);
  }
  for (const data_kind kind : {data_kind::lock, data_kind::semaphore}) {
    const char* const kind_name = kind == data_kind::lock ? "lock" : "semaphore";
    for (const auto& [name, each] : by_label(structures, kind, {by_waiters})) {
      to.add({"data_lock_waiters", "Calls that wait for a lock or semaphore that this node owns."},
             {{"data", type_}, {"kind", kind_name}, {"name", name}}, each.waiters);
    }
  }
}

}  // namespace casty::ddata
