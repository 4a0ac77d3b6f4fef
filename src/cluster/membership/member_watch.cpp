#include "cluster/membership/member_watch.hpp"

#include <algorithm>
#include <utility>

#include "core/containers.hpp"

namespace casty::cluster {

namespace {

constexpr std::size_t neighbours_max = 5;
constexpr std::size_t helpers = 3;  // asked for each silent member
constexpr duration refusals_within = duration::milliseconds(300);
constexpr duration recovery = duration::seconds(3);  // of regular heartbeats
constexpr duration doubt_time = duration::seconds(5);

// The nearest members in one direction, around the circle of ids.
std::vector<member_id> next_members(member_id id, const std::vector<member_id>& members,
                                    bool is_forward) {
  std::vector<member_id> result;
  const auto found = std::ranges::lower_bound(members, id);
  if (found == members.end() || *found != id) {
    return result;
  }
  const auto position = static_cast<std::size_t>(found - members.begin());
  for (std::size_t distance = 1; distance <= std::min(neighbours_max, members.size() - 1);
       ++distance) {
    const std::size_t steps = is_forward ? distance : members.size() - distance;
    result.push_back(members[(position + steps) % members.size()]);
  }
  return result;
}

}  // namespace

std::vector<member_id> watched_by(member_id id, const std::vector<member_id>& members) {
  return next_members(id, members, false);
}

std::vector<member_id> watchers_of(member_id id, const std::vector<member_id>& members) {
  return next_members(id, members, true);
}

void member_watch::set_members(duration now, const std::vector<member_id>& members) {
  others_ = members;
  std::erase(others_, self_);
  const std::vector<member_id> watched = watched_by(self_, members);
  const auto is_watched = [&](member_id id) {
    return std::ranges::find(watched, id) != watched.end();
  };
  std::erase_if(neighbours_, [&](const auto& each) { return !is_watched(each.first); });
  std::erase_if(reports_, [&](member_id id) { return !is_watched(id); });
  for (const member_id id : watched) {
    if (!neighbours_.contains(id)) {
      neighbours_.emplace(id, neighbour{failure_detector(timing_), now});
    }
  }
}

void member_watch::heartbeat_received(duration now, member_id from) {
  neighbour* const sender = find_value(neighbours_, from);
  if (sender == nullptr) {
    return;
  }
  // An interval that contains a failure does not show the usual interval.
  if (sender->heartbeat_at && !sender->silent_since &&
      now - *sender->heartbeat_at <= sender->detector.silence_max()) {
    sender->detector.add_interval(now - *sender->heartbeat_at);
  }
  sender->heartbeat_at = now;
  message_received(now, from);
}

void member_watch::message_received(duration now, member_id from) {
  if (neighbour* const sender = find_value(neighbours_, from); sender != nullptr) {
    const bool is_regular = now - sender->heard_at <= timing_.heartbeat * 2;
    if (!is_regular || sender->regular_since == duration::max()) {
      sender->regular_since = now;
    }
    sender->heard_at = now;
    sender->refused_at.reset();
  }
}

// A process that has died refuses connections: after two refusals, it counts as silent.
void member_watch::connection_refused(duration now, member_id to) {
  neighbour* const refusing = find_value(neighbours_, to);
  if (refusing == nullptr) {
    return;
  }
  if (refusing->refused_at && now - *refusing->refused_at <= refusals_within) {
    refusing->silent_since = refusing->silent_since.value_or(now);
    refusing->reached_at.reset();
    refusing->regular_since = duration::max();
  }
  refusing->refused_at = now;
}

void member_watch::reached_by_helper(duration now, member_id silent) {
  if (neighbour* const reached = find_value(neighbours_, silent); reached != nullptr) {
    reached->reached_at = now;
  }
}

bool member_watch::is_reported(duration now, const neighbour& watched) const noexcept {
  const bool is_reached = watched.reached_at && now - *watched.reached_at <= timing_.heartbeat * 4;
  return watched.silent_since && !is_reached && !is_doubting(now);
}

bool member_watch::update(duration now, bool is_lapsing) {
  std::size_t new_silent = 0;
  for (auto& [id, each] : neighbours_) {
    if (now - each.heard_at > each.detector.silence_max()) {
      each.silent_since = each.silent_since.value_or(now);
      each.regular_since = duration::max();
    } else if (each.silent_since && now - each.heard_at <= timing_.heartbeat * 2 &&
               now - recovery >= each.regular_since) {
      each.silent_since.reset();
    }
    new_silent += each.silent_since && now - *each.silent_since < duration::seconds(1) ? 1U : 0U;
  }
  if (new_silent * 2 > neighbours_.size() && is_lapsing && !is_doubting(now)) {
    doubt(now);
  }
  std::set<member_id> reports;
  for (const auto& [id, each] : neighbours_) {
    if (is_reported(now, each)) {
      reports.insert(id);
    }
  }
  return std::exchange(reports_, reports) != reports;
}

void member_watch::doubt(duration now) {
  doubts_until_ = now + doubt_time;
  for (auto& [id, each] : neighbours_) {
    each = neighbour{failure_detector(timing_), now};
  }
}

std::vector<member_watch::probe> member_watch::take_probes(duration now) {
  std::vector<probe> probes;
  for (auto& [id, each] : neighbours_) {
    if (now - each.heard_at <= timing_.heartbeat * 3 || now < each.probe_at) {
      continue;
    }
    each.probe_at = now + timing_.heartbeat;
    std::size_t asked = 0;
    for (std::size_t tried = 0; tried < others_.size() && asked < helpers; ++tried) {
      const member_id helper = others_[helper_++ % others_.size()];
      if (helper != id) {
        probes.push_back({helper, id});
        ++asked;
      }
    }
  }
  return probes;
}

duration member_watch::next_deadline() const noexcept {
  duration next = duration::max();
  for (const auto& [id, each] : neighbours_) {
    const duration probe_at = std::max(each.heard_at + timing_.heartbeat * 3, each.probe_at);
    next = std::min(next, probe_at + duration::nanoseconds(1));
    if (!each.silent_since) {
      next = std::min(next, each.heard_at + each.detector.silence_max() + duration::nanoseconds(1));
    }
  }
  return next;
}

}  // namespace casty::cluster
