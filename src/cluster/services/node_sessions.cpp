#include "cluster/services/node_sessions.hpp"

#include <algorithm>
#include <utility>

#include "cluster/driver/membership_driver.hpp"

namespace casty::cluster {

// A member is removed after the end of its lease, and gives up its grants one lease after that end.
// The lease of an earlier cluster's member may have lasted when this node joined.
std::optional<duration> session_view::end_of(std::uint64_t cluster, member_id member) const {
  if (cluster != cluster_id) {
    return joined_at + member_lease + member_lease;
  }
  if (member > newest_member || members.contains(member)) {
    return std::nullopt;
  }
  const auto removed = removed_at.find(member);
  return (removed == removed_at.end() ? joined_at : removed->second) + member_lease;
}

std::shared_ptr<const session_view> node_sessions::view() {
  const std::lock_guard lock(mutex_);
  return view_;
}

std::uint64_t node_sessions::grant_period() {
  const std::lock_guard lock(mutex_);
  return now() < grants_end() ? grant_period_ : 0;
}

void node_sessions::publish(session_view next) {
  auto shared = std::make_shared<const session_view>(std::move(next));
  const std::lock_guard lock(mutex_);
  view_ = std::move(shared);
}

std::uint64_t node_sessions::epoch_of_clock() const {
  const duration running = std::max(now() - started_at_, duration());
  return epoch_at(incarnation_.load() + static_cast<std::uint64_t>(running.count() / 1000));
}

void node_sessions::state_changed(const cluster_state& state, member_id self) {
  const member* const own = state.find(self);
  const bool is_leaving = own != nullptr && own->status == member_status::leaving;
  if (own != nullptr) {
    incarnation_.store(own->node.incarnation / incarnations_per_process);
  }
  const bool is_same_member = view_->self == self && view_->cluster_id == state.get().cluster_id;
  const client_table& clients = state.get().clients;
  const auto has_id = [](const auto& known, member_id id) { return known.first == id; };
  if (is_same_member && view_->is_leaving == is_leaving &&
      view_->admitted_clients == clients.admitted &&
      std::ranges::equal(view_->members, state.sender_ids(), has_id)) {
    return;
  }
  const duration time = transport_.boot_time();
  session_view next = is_same_member ? *view_
                                     : session_view{.cluster_id = state.get().cluster_id,
                                                    .self = self,
                                                    .member_lease = state.get().timing.member_lease,
                                                    .joined_at = time};
  next.is_leaving = is_leaving;
  std::erase_if(next.removed_at,
                [&](const auto& each) { return each.second + next.member_lease < time; });
  for (const auto& [id, address] : std::exchange(next.members, {})) {
    if (state.find(id) == nullptr && !clients.rows.contains(id)) {
      next.removed_at[id] = time;
    }
  }
  for (const auto& [id, each] : clients.rows) {
    next.members[id] = each.address;
    next.admitted_clients += id > next.newest_member ? 1U : 0U;
    next.newest_member = std::max(next.newest_member, id);
  }
  // A snapshot can cover the whole life of a client, whose grants may still last.
  if (std::exchange(next.admitted_clients, clients.admitted) != clients.admitted) {
    next.joined_at = time;
    next.newest_member = state.get().index;
  }
  next.composition = {state.members().size(), 0};
  for (const auto& [id, each] : state.members()) {
    next.composition.second = std::max(next.composition.second, id);
    next.members[id] = each.node.address;
    next.newest_member = std::max(next.newest_member, id);
  }
  publish(std::move(next));
}

void node_sessions::lease_extended(duration until) {
  // Others wait for a whole member lease. A tenth of it is left for the clocks, and for `on_lost`.
  const duration grace = duration::nanoseconds(view_->member_lease.count() / 10 * 9);
  if (const duration end = until == duration() ? until : until + grace; end != grants_end()) {
    const std::lock_guard lock(mutex_);  // a period that any thread has seen end does not continue
    grant_period_ += exact_now() >= grants_end() ? 1U : 0U;
    grants_end_.store(end.count());
  }
  lease_end_.store(until.count(), std::memory_order_release);
  const std::uint64_t applied = host_.applied_by_all();
  if (applied > (unsettled_.empty() ? settled_index() : unsettled_.back().index) &&
      view_->self != 0) {
    unsettled_.push_back({applied, transport_.boot_time() + view_->member_lease});
  }
  for (; !unsettled_.empty() && unsettled_.front().settles_at <= now(); unsettled_.pop_front()) {
    settled_index_.store(unsettled_.front().index, std::memory_order_release);
  }
}

void node_sessions::member_ended(const member_ending& ending) {
  grants_end_.store(0);
  lease_end_.store(0, std::memory_order_release);
  unsettled_.clear();
  settled_index_.store(0, std::memory_order_release);
  publish({.has_left = ending.is_terminating || host_.has_left()});
}

}  // namespace casty::cluster
