#include "ddata/shard/entity_deliveries.hpp"

#include <algorithm>

namespace casty::ddata {
namespace {

// An entity must handle a call within its timeout.
constexpr std::size_t call_values_max = 256;
constexpr std::size_t call_bytes_max = std::size_t{64} << 10U;
// Up to 2,048 calls are open, which fit into the queue of a shard actor.
constexpr std::size_t call_overhead = std::size_t{16} << 10U;
constexpr std::size_t open_calls_bytes_max = std::size_t{32} << 20U;
constexpr duration failed_call_pause = duration::seconds(1);

std::uint64_t last_revision_of(const feed::channel& content) noexcept {
  return content.revisions.empty() ? content.dropped : content.revisions.back();
}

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
  for (const std::string& topic : feed_->undelivered()) {
    const feed::channel* const content = feed_->find({topic, {}});
    if (content != nullptr && last_revision_of(*content) > confirmed_) {
      wake(topic, *content, false);
    }
  }
  confirmed_ = revision;
}

bool entity_deliveries::fill(call& next, progress& state) const {
  const feed::channel* const content = feed_->find({next.to.topic, {}});
  if (content == nullptr || !content->entities.contains(next.to.entity)) {
    return false;
  }
  state.sent = std::max(state.sent, content->entities.at(next.to.entity));
  state.open_bytes = call_overhead;
  if (state.has_gap || state.sent < std::min(content->dropped, confirmed_)) {
    // The oldest entries would be dropped, too, before the report has arrived.
    state.sent = state.sent < content->dropped ? std::max(state.sent, confirmed_) : state.sent;
    return true;
  }
  for (auto each = std::ranges::upper_bound(content->revisions, state.sent);
       each != content->revisions.end() && *each <= confirmed_ &&
       next.values.size() < call_values_max && state.open_bytes < call_bytes_max;
       ++each) {
    const data_value& value = feed_->value_at(*each);
    if (!next.values.empty() && next.label != feed_->labels().of(value)) {
      break;
    }
    next.label = feed_->labels().of(value);
    next.values.push_back(value.bytes);
    state.open_bytes += value.bytes.size();
    state.sent = *each;
  }
  return !next.values.empty();
}

std::optional<entity_deliveries::call> entity_deliveries::begin(duration now) {
  for (; !paused_.empty() && paused_.front().first <= now; paused_.pop_front()) {
    due_.push_back(std::move(paused_.front().second));
  }
  while (!due_.empty() && open_bytes_ < open_calls_bytes_max) {
    call next{std::move(due_.front())};
    due_.pop_front();
    auto& entities = progress_.at(next.to.topic);
    if (progress& state = entities.at(next.to.entity); fill(next, state)) {
      open_bytes_ += state.open_bytes;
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
  open_bytes_ -= state.open_bytes;
  if (std::exchange(state.has_gap, !has_arrived) && !has_arrived) {
    paused_.emplace_back(now + failed_call_pause, to);
  } else {
    due_.push_back(to);
  }
}

std::vector<std::string> entity_deliveries::delivered() const {
  std::vector<std::string> topics;
  for (const std::string& topic : feed_->undelivered()) {
    const feed::channel* const content = feed_->find({topic, {}});
    if (!progress_.contains(topic) &&
        (content == nullptr || last_revision_of(*content) <= confirmed_)) {
      topics.push_back(topic);
    }
  }
  return topics;
}

}  // namespace casty::ddata
