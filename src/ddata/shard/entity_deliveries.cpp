#include "ddata/shard/entity_deliveries.hpp"

#include <algorithm>
#include <utility>

#include "core/retry_schedule.hpp"

namespace casty::ddata {
namespace {

// An entity must handle a call within its timeout.
constexpr std::size_t call_values_max = 256;
// The entities of a topic share the budget. With large calls, they keep up with the writes.
constexpr std::size_t call_share_min = std::size_t{64} << 10U;
constexpr std::size_t call_share_max = std::size_t{4} << 20U;
// The 2,048 calls of one period fit into the queue of a shard actor that lacks a route.
constexpr std::size_t call_overhead = std::size_t{16} << 10U;
constexpr std::size_t open_calls_bytes_max = std::size_t{128} << 20U;
constexpr detail::retry_pauses call_pauses{duration::seconds(1), duration::seconds(60)};

}  // namespace

entity_deliveries::entity_deliveries(const feed& source)
    : feed_(&source), confirmed_(source.revision()) {
  for (const std::string& topic : feed_->undelivered()) {
    if (const feed::channel* const content = feed_->find({topic, {}})) {
      wake(topic, *content, true);
    }
  }
}

void entity_deliveries::wake(const std::string& topic, const feed::channel& content, bool has_gap) {
  for (const auto& [entity, since] : content.entities) {
    if (progress_[topic].try_emplace(entity, progress{confirmed_, has_gap}).second) {
      due_.push_back({topic, entity});
    }
  }
}

void entity_deliveries::confirm(std::uint64_t revision) {
  for (const auto* const each : feed_->changed_since(confirmed_)) {
    wake(each->first.first, each->second, false);
  }
  confirmed_ = revision;
}

bool entity_deliveries::fill(call& next, progress& state) const {
  const feed::channel* const content = feed_->find({next.to.topic, {}});
  if (content == nullptr || !content->entities.contains(next.to.entity)) {
    return false;
  }
  state.sent = std::max(state.sent, content->entities.at(next.to.entity));
  state.open.bytes = call_overhead;
  if (state.has_gap || state.sent < std::min(content->dropped, confirmed_)) {
    // The oldest entries would be dropped, too, before the report has arrived.
    state.sent = state.sent < content->dropped ? std::max(state.sent, confirmed_) : state.sent;
    return true;
  }
  const std::size_t share =
      std::clamp(send_budget::bytes_max / content->entities.size(), call_share_min, call_share_max);
  for (auto each = std::ranges::upper_bound(content->revisions, state.sent);
       each != content->revisions.end() && *each <= confirmed_ &&
       next.values.size() < call_values_max && state.open.bytes < share;
       ++each) {
    const data_value& value = feed_->value_at(*each);
    if (!next.values.empty() && next.label != feed_->labels().of(value)) {
      break;
    }
    next.label = feed_->labels().of(value);
    next.values.push_back(value.bytes);
    state.open.bytes += value.bytes.size();
    state.sent = *each;
  }
  return !next.values.empty();
}

std::optional<entity_deliveries::call> entity_deliveries::begin(duration now) {
  for (; !paused_.empty() && paused_.begin()->first <= now; paused_.erase(paused_.begin())) {
    due_.push_back(std::move(paused_.begin()->second));
  }
  while (!due_.empty() && open_bytes_ < open_calls_bytes_max && budget_.allows(now)) {
    call next{std::move(due_.front())};
    due_.pop_front();
    auto& entities = progress_.at(next.to.topic);
    if (progress& state = entities.at(next.to.entity); fill(next, state)) {
      open_bytes_ += state.open.bytes;
      state.open = budget_.take(state.open.bytes);
      return next;
    }
    entities.erase(next.to.entity);
    if (entities.empty()) {
      progress_.erase(next.to.topic);
    }
  }
  return std::nullopt;
}

void entity_deliveries::end(const receiver& to, bool has_arrived, duration now) {
  progress& state = progress_.at(to.topic).at(to.entity);
  open_bytes_ -= state.open.bytes;
  budget_.give_back(std::exchange(state.open, {}));
  state.has_gap = !has_arrived;
  if (has_arrived) {
    state.pause = {};
    due_.push_back(to);
  } else {
    paused_.emplace(now + state.pause, to);
    state.pause = call_pauses.after(state.pause);
  }
}

bool entity_deliveries::has_open_call(std::string_view removals) const {
  for (record_reader reader(removals); !reader.is_at_end();) {
    const record removal = reader.next();
    const entity_address entity(removal.key, removal.value);
    for (const auto& [topic, entities] : progress_) {
      if (const auto found = entities.find(entity);
          found != entities.end() && found->second.open.bytes != 0) {
        return true;
      }
    }
  }
  return false;
}

std::vector<std::string> entity_deliveries::delivered() const {
  std::vector<std::string> topics;
  for (const std::string& topic : feed_->undelivered()) {
    const feed::channel* const content = feed_->find({topic, {}});
    if (!progress_.contains(topic) &&
        (content == nullptr || content->last_revision() <= confirmed_)) {
      topics.push_back(topic);
    }
  }
  return topics;
}

}  // namespace casty::ddata
