#include "cluster/services/leave_watch.hpp"

#include <algorithm>
#include <vector>

#include "cluster/membership/joint_stop.hpp"
#include "cluster/services/copy_owners.hpp"
#include "cluster/services/kept_histories.hpp"
#include "cluster/services/shard_allocator.hpp"
#include "cluster/state/copy_placement.hpp"

namespace casty::cluster {

namespace {

constexpr duration leave_review_interval = duration::milliseconds(500);
constexpr duration copies_timeout = duration::seconds(20);
constexpr duration progress_timeout = duration::seconds(10);
// After the last transfer, the shards move, and all members learn of that.
constexpr duration hand_off_time = duration::seconds(4);
constexpr duration termination_poll_interval = duration::milliseconds(20);
// Between its jobs and its leave, a node has 5 s for open asks.
constexpr duration last_asks_time = duration::seconds(6);

bool owns_last_copy(const cluster_state& state, const std::string& name, member_id self) {
  const replicated_type& type = state.get().copies.at(name);
  const store_row* const own = store_of(type, self);
  if (own == nullptr || own->is_durable || eligible_stores(state, type).empty()) {
    return false;
  }
  const auto stays = [&](store_id id) {
    const member* const host = state.find(find_store(type, id)->member);
    return host != nullptr && host->id != self && host->status != member_status::leaving;
  };
  const std::vector<shard_row>& owners = state.get().shards.at(name).rows;
  for (std::uint32_t shard = 0; shard < owners.size(); ++shard) {
    if (owners[shard].owner == self && is_in_sync(type.rows[shard], own->id) &&
        std::ranges::none_of(type.rows[shard].in_sync, stays)) {
      return true;
    }
  }
  return false;
}

// A handler may block the worker of that shard, which then cannot ask for more time.
bool owns_movable_shard(const cluster_state& state, member_id self) {
  const auto stays = [&](member_id id) { return can_receive(state, id); };
  return std::ranges::any_of(state.get().shards, [&](const auto& each) {
    const shard_type& type = each.second;
    return type.definition.pinned_to.empty() && std::ranges::any_of(type.hosts, stays) &&
           std::ranges::count(type.rows, self, &shard_row::owner) != 0;
  });
}

}  // namespace

// The mark of a drain tells later members that a store in memory is gone, and not cut off.
void leave_watch::begin(duration since) {
  if (since_ || host_.state() == nullptr) {
    return;
  }
  since_ = since;
  shards_.begin_leave(since);
  advanced_at_ = transport_.now();
  timer_ = transport_.after(leave_review_interval, [this] { review(); });
  std::vector<drain_store> marks;
  for (const auto& [name, type] : host_.state()->get().copies) {
    if (has_last_history(*host_.state(), name, copies_.answers(), host_.self())) {
      log_.error(
          "this node leaves with a history that no other member has set aside; in memory, it is "
          "lost, and a file must be kept",
          {{"type", name}});
    }
    if (const store_row* const own = store_of(type, host_.self());
        own != nullptr && !own->is_durable) {
      marks.push_back({name, own->id});
    }
  }
  for (const drain_store& each : marks) {
    host_.propose(each, [](change_result /*result*/) {});
  }
}

// Hooks run before the cluster learns of a termination, so this polls while another member leaves.
void leave_watch::announce_termination() {
  const auto leaves = [](const auto& each) { return each.second.status == member_status::leaving; };
  if (host_.state() == nullptr || std::ranges::none_of(host_.state()->members(), leaves)) {
    announcement_timer_.reset();
  } else if (is_terminating_.load(std::memory_order_acquire)) {
    announcement_timer_ = transport_.after(finishing_time_ + last_asks_time, [this] {
      host_.write_record(terminates_key, std::nullopt);
    });
    host_.write_record(terminates_key, "1");
  } else {
    announcement_timer_ =
        transport_.after(termination_poll_interval, [this] { announce_termination(); });
  }
}

void leave_watch::state_changed(const cluster_state& state, member_id self) {
  const member* const own = state.find(self);
  if (own == nullptr || own->status != member_status::leaving) {
    if (announcement_timer_ == nullptr) {
      announce_termination();
    }
    return;
  }
  needed_by_.clear();
  last_copy_of_.clear();
  for (const auto& [name, type] : state.get().copies) {
    if (needed_by_.empty() && is_needed_by_copies(state, name, self)) {
      needed_by_ = name;
    }
    if (last_copy_of_.empty() && owns_last_copy(state, name, self)) {
      last_copy_of_ = name;
    }
  }
  begin(transport_.now());
}

void leave_watch::record_changed(member_id writer, const std::string& key,
                                 const std::string* value) {
  if (key == terminates_key && value != nullptr) {
    announced_.insert(writer);
  } else if (key == terminates_key) {
    announced_.erase(writer);
  }
}

bool leave_watch::awaits_joint_stop() const {
  return host_.state() != nullptr && is_joint_stop_due_if(*host_.state(), [this](member_id id) {
           return announced_.contains(id);
         });
}

void leave_watch::review() {
  timer_ = transport_.after(leave_review_interval, [this] { review(); });
  const duration now = transport_.now();
  if (std::exchange(copied_, copies_.copied()) != copies_.copied()) {
    advanced_at_ = now;
  }
  if (!since_) {
    return;
  }
  const bool is_long = now - *since_ >= progress_timeout;
  duration limit = now;
  if (awaits_joint_stop()) {
    if (is_long && !std::exchange(has_logged_joint_stop_, true)) {
      log_.warning("this node leaves when the other terminating nodes have finished their work");
    }
    limit = *since_ + finishing_time_ + last_asks_time + hand_off_time;
  }
  if (!needed_by_.empty()) {
    if (is_long && !std::exchange(has_logged_wait_, true)) {
      log_.warning("this node leaves when other nodes have taken its copies",
                   {{"type", needed_by_}});
    }
    limit = std::max({limit, *since_ + copies_timeout,
                      last_copy_of_.empty() ? now : advanced_at_ + progress_timeout});
  }
  if (shards_.awaits_backlog() ||
      (host_.state() != nullptr && owns_movable_shard(*host_.state(), host_.self()))) {
    limit = std::max(limit, *since_ + copies_timeout);
  }
  if (limit > now) {
    delayed_until_ = now + hand_off_time + leave_review_interval;
    host_.delay_leaving(std::min(limit - now, hand_off_time));
  }
}

void leave_watch::member_ended(const member_ending& /*ending*/) {
  timer_.reset();
  if (!last_copy_of_.empty()) {
    log_.error(
        "this node ends with the last copy of replicated shards, which the other nodes have "
        "failed to take; their data was in memory, and is lost",
        {{"type", last_copy_of_}});
  } else if (!needed_by_.empty() && has_logged_wait_) {
    log_.warning("this node has left before other nodes had all its copies; shards may wait",
                 {{"type", needed_by_}});
  }
}

}  // namespace casty::cluster
