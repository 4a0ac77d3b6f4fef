#include "consensus/store_election.hpp"

#include <algorithm>

namespace casty::consensus {

namespace {

// Longer than the removal of unreachable members takes.
constexpr duration resignation_interval = duration::seconds(30);

duration eighths_of(duration span, std::int64_t count) noexcept {
  return duration::nanoseconds(span.count() / 8 * count);
}

}  // namespace

const log_member* store_election::find(log_id id) const noexcept {
  const auto found = std::ranges::find(members_, id, &log_member::id);
  return found == members_.end() ? nullptr : &*found;
}

void store_election::store_replied(duration now, std::uint64_t server) {
  if (!steady_since_ || server != server_) {
    steady_since_ = now;
    server_ = server;
  }
}

void store_election::beat_seen(duration now, std::uint64_t beat) noexcept {
  if (beat != beat_) {
    beat_ = beat;
    beat_seen_at_ = now;
  }
}

void store_election::leader_changed(duration now) {
  acts_until_ = {};
  beat_seen_at_ = now;
  leader_replied_at_ = now;
  undisputed_since_ = now;
  complaints_.clear();
}

// Members that stay come first: a leader that is not a member yet may be unable to reach them.
duration store_election::stands_at(log_id leader) const noexcept {
  if (!steady_since_) {
    return duration::max();
  }
  const bool is_vacant = leader == 0 || leader == self_;
  duration earliest = std::max(*steady_since_ + timing_.lease,
                               beat_seen_at_ + (is_vacant ? duration() : timing_.lease));
  // It would not give way again, so two nodes of a smaller side must not take turns.
  if (resigned_at_ && earliest < *resigned_at_ + resignation_interval) {
    earliest = std::max(earliest, std::max(*resigned_at_, beat_seen_at_) + timing_.lease);
  }
  const log_member* const own = find(self_);
  const bool is_preferred = own == nullptr ? members_.empty() : !own->is_leaving;
  return is_preferred ? earliest : earliest + eighths_of(timing_.lease, 2);
}

// The wait before the request does not count for a server that has replied for the first time.
void store_election::won(duration now, duration sent_at) noexcept {
  if (steady_since_ && *steady_since_ + timing_.lease <= now) {
    extend(sent_at);
  }
}

void store_election::renewed(duration now, duration sent_at) noexcept {
  if (leads(now)) {
    extend(sent_at);
  }
}

// Clocks run within 2 % of true time: 1.02 / 0.98.
void store_election::extend(duration sent_at) noexcept {
  const duration shortened = duration::nanoseconds(timing_.lease.count() / 1041 * 1000);
  acts_until_ = sent_at + shortened - timing_.margin;
  renews_at_ = sent_at + eighths_of(timing_.lease, 2);
}

void store_election::resign(duration now) noexcept {
  acts_until_ = {};
  resigned_at_ = now;
}

// A complaint after a calm time belongs to another partition. If earlier resignations counted, the
// larger side could have no candidate that comes before the leader that has just given way.
void store_election::complaint_received(duration now, log_id member) {
  if (now - undisputed_since_ > timing_.complaint_delay + timing_.lease) {
    resigned_at_.reset();
  }
  undisputed_since_ = now;
  complaints_[member] = now;
}

bool store_election::should_resign(duration now) const noexcept {
  if (!leads(now) || (resigned_at_ && now - *resigned_at_ < resignation_interval)) {
    return false;
  }
  if (const log_member* const own = find(self_); own != nullptr && own->is_leaving) {
    return !std::ranges::all_of(members_, &log_member::is_leaving);
  }
  const auto complainers = std::ranges::count_if(complaints_, [&](const auto& each) {
    return find(each.first) != nullptr &&
           now - each.second < timing_.complaint_delay + timing_.lease;
  });
  return 2 * static_cast<std::size_t>(complainers) > members_.size();
}

void store_election::leader_replied(duration at) noexcept {
  leader_replied_at_ = std::max(leader_replied_at_, at);
}

// A leader that does not renew is replaced anyway.
duration store_election::complains_at(duration now, log_id leader) const noexcept {
  const bool is_renewing = now - beat_seen_at_ < eighths_of(timing_.lease, 4);
  return leader == 0 || leader == self_ || !is_member() || !is_renewing
             ? duration::max()
             : leader_replied_at_ + timing_.complaint_delay;
}

}  // namespace casty::consensus
