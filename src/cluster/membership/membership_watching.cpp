// Heartbeats, leases, the decisions of the leader, and gossip among members.
#include <algorithm>
#include <string>
#include <utility>

#include "cluster/membership/joint_stop.hpp"
#include "cluster/membership/membership.hpp"

namespace casty::cluster {

namespace {

constexpr duration gossip_interval_min = duration::milliseconds(100);  // after a change
// Others count a heartbeat for one second: see `quorum_loss`.
constexpr duration heartbeat_to_all_interval_max = duration::milliseconds(500);
constexpr duration leave_timeout = duration::seconds(10);
constexpr duration last_messages = duration::milliseconds(200);  // on their way to former shards
constexpr duration leave_timeout_without_leader = duration::seconds(2);
constexpr duration election_time_max = duration::seconds(5);

}  // namespace

void membership::watch() {
  if (!watch_) {
    return;
  }
  const duration warning = lease_->acts_until() - renewal_interval(state_->get().timing);
  if (watch_->update(now_, !acts() && now_ > warning)) {
    lease_->renew_at_once();  // it carries the reports
  }
  for (const member_watch::probe& each : watch_->take_probes(now_)) {
    send(each.helper, probe{probe::step::ask_helper, self_, each.silent});
  }
  roll_calls_.take_results(now_, *state_, [this](std::uint64_t token, bool has_majority) {
    output_.changes.push_back({token, has_majority ? change_result::applied : change_result::none});
  });
}

// A roll call is a probe that has no watcher, and carries the token.
void membership::handle(const roll_call_requested& event) {
  roll_calls_.begin(event.token, self_, now_ + state_->get().timing.election_timeout * 2);
  for (const member_id each : member_ids_) {
    if (each != self_) {
      send(each, probe{probe::step::ask_silent, 0, event.token});
    }
  }
}

void membership::renew_lease() {
  if (!lease_) {
    return;
  }
  if (now_ >= lease_->next_renewal()) {
    const member* const own = state_->find(self_);
    const lease_renewal renewal{
        .sent_at = now_.count(),
        .applied = state_->get().index,
        .silent = {watch_->reports().begin(), watch_->reports().end()},
        .has_stopped = has_stopped_ && own->status == member_status::leaving};
    lease_->renewal_sent(now_);
    if (log_.is_cut_off) {
      asked_leader_ = {};  // this member would miss the changes of shards, so it must be removed
    } else if (log_.leader == settings_.self.log_id) {
      asked_leader_ = identity(settings_.self);
      receive(asked_leader_, renewal);
    } else if (const member* const leader = state_->find_log(log_.leader); leader != nullptr) {
      asked_leader_ = identity(leader->node);
      send(leader->node.address, renewal, leader->node.incarnation);
    }
  }
  if (const std::optional<local_event> changed = lease_->update(now_)) {
    output_.lease_events.push_back(*changed);
  }
}

void membership::receive(const node_incarnation& from, const lease_renewal& received) {
  const member* const sender = find(from);
  if (sender == nullptr || !acts() || !decisions_->renew(now_, sender->id, received)) {
    return;
  }
  lease_confirmation confirmation{received.sent_at, decisions_->applied_by_all(*state_)};
  for (const std::shared_ptr<leader_duty>& each : settings_.duties) {
    if (each->is_used(*state_)) {
      confirmation.applied_by_all =
          std::min(confirmation.applied_by_all, each->applied_by_others(*state_));
    }
  }
  if (sender->id == self_) {
    receive(from, confirmation);
  } else {
    send(from.address, confirmation, from.incarnation);
  }
}

// Only the leader that was asked can extend the lease. If this member is cut off, its shards may
// have new owners.
void membership::receive(const node_incarnation& from, const lease_confirmation& received) {
  if (lease_ && from == asked_leader_ && received.sent_at <= now_.count()) {
    lease_->renewal_confirmed(duration::nanoseconds(received.sent_at));
    confirmed_at_ = now_;
    applied_by_all_ = std::max(applied_by_all_, received.applied_by_all);
  }
}

void membership::lead() {
  if (log_.leader != settings_.self.log_id || now_ >= log_.acts_until ||
      commands_.proposer() == 0) {
    return;
  }
  const cluster_timing& timing = state_->get().timing;
  if (!decisions_) {
    // A new leader has applied the commands of all earlier leaders. After a restart, it may have
    // proposed some of them itself.
    commands_.continue_after(state_->get().requests.newest(commands_.proposer()));
    decisions_.emplace(timing, commands_.proposer(), now_);
    decision_ = 0;
    for (const std::shared_ptr<leader_duty>& each : settings_.duties) {
      each->begin_term();
    }
    duty_requests_.assign(settings_.duties.size(), 0);
    admissions_.clear();
    lead_at_ = now_;
    if (lease_) {
      lease_->renew_at_once();
    }
  }
  if (now_ < lead_at_) {
    return;
  }
  lead_at_ = now_ + timing.voter_heartbeat / 5;
  std::vector<change> changes = decisions_->decide(now_, *state_, log_.voters);
  if (!changes.empty()) {
    decision_ = commands_.add(std::move(changes), log_.term);
  }
  perform_duties();
}

bool membership::has_duties() const {
  return std::ranges::any_of(settings_.duties,
                             [this](const auto& each) { return each->is_used(*state_); });
}

void membership::perform_duties() {
  for (std::size_t at = 0; at < settings_.duties.size(); ++at) {
    leader_duty& duty = *settings_.duties[at];
    if (!duty.is_used(*state_)) {
      continue;
    }
    if (duty_requests_[at] == 0) {
      std::vector<change> decided =
          duty.decide(now_, *state_, [this](member_id id) { return has_lease_ended(id); });
      if (!decided.empty()) {
        duty_requests_[at] = commands_.add(std::move(decided), log_.term);
      }
    }
    for (leader_duty::addressed_message& each : duty.take_messages(now_, *state_)) {
      const auto deliver = [&](auto& content) {
        content.cluster_id = cluster_id_;
        if (each.receiver == self_) {
          receive(identity(settings_.self), content);
        } else {
          send(each.receiver, std::move(content));
        }
      };
      std::visit(deliver, each.content);
    }
    lead_at_ = std::min(lead_at_, duty.next_deadline(now_));
  }
}

// A member that has lost its leader sends heartbeats to all others, because the cluster may never
// have a leader again: see `quorum_loss`. A node that has returned with a stored log, and is not a
// member yet, does the same. A new member waits for its first leader, because it would open a
// connection to each member.
void membership::send_heartbeats() {
  if (now_ < heartbeat_at_ || (!lease_ && log_.leader != 0)) {
    return;
  }
  heartbeat_at_ = now_ + state_->get().timing.heartbeat;
  const heartbeat own = make_heartbeat();
  const bool waits_longer = now_ - leader_seen_at() < heartbeats_to_all_delay();
  if (lease_ && (!lacks_leader() || waits_longer)) {
    for (const member_id watcher : watchers_of(self_, member_ids_)) {
      send(state_->find(watcher)->node.address, own);
    }
    return;
  }
  heartbeat_at_ = std::min(heartbeat_at_, now_ + heartbeat_to_all_interval_max);
  // Without a leader, this node must find out which members can still vote.
  for (const std::string& address : possible_members()) {
    send(address, own);
  }
}

void membership::receive(const node_incarnation& from, const probe& received) {
  const auto pass_on = [&](probe::step next) {
    return probe{next, received.watcher, received.silent};
  };
  switch (received.next) {
    case probe::step::ask_helper:
      send(received.silent, pass_on(probe::step::ask_silent));
      break;
    case probe::step::ask_silent:
      send(from.address, pass_on(probe::step::reply_to_helper), from.incarnation);
      break;
    case probe::step::reply_to_helper:
      if (const member* const sender = find(from); sender != nullptr && received.watcher == 0) {
        roll_calls_.replied(received.silent, sender->id);
      }
      send(received.watcher, pass_on(probe::step::reply_to_watcher));
      break;
    case probe::step::reply_to_watcher:
      if (watch_) {
        watch_->reached_by_helper(now_, received.silent);
      }
      break;
  }
}

void membership::send_gossip() {
  if (self_ == 0 || now_ < gossip_at_) {
    return;
  }
  gossip_at_ = now_ + settings_.gossip.interval;
  for (const member_id partner : gossip_.next_partners(settings_.gossip.fanout)) {
    send(partner, gossip_.digest());
  }
}

// A change does not wait for the next round. Changes in quick succession share an early round.
void membership::gossip_soon() {
  if (const duration soon = std::max(now_, early_gossip_from_); soon < gossip_at_) {
    gossip_at_ = soon;
    early_gossip_from_ = soon + gossip_interval_min;
  }
}

void membership::receive(const node_incarnation& from, const gossip_digest& received) {
  if (std::optional<gossip_versions> versions = gossip_.receive(received)) {
    send(from.address, std::move(*versions), from.incarnation);
  }
}

void membership::receive(const node_incarnation& from, const gossip_versions& received) {
  gossip::reply missing = gossip_.receive(received);
  for (gossip_records& each : missing.records) {
    send(from.address, std::move(each), from.incarnation);
  }
  if (missing.versions) {
    send(from.address, std::move(*missing.versions), from.incarnation);
  }
}

void membership::receive(const node_incarnation& /*from*/, const gossip_records& received) {
  gossip_.receive(received);
}

void membership::handle(const leave_requested& /*event*/) {
  if (self_ == 0) {
    end(end_reason::left, std::nullopt);
  } else if (!leaving_since_) {
    leaving_since_ = now_;
    commands_.add({leave{}}, std::nullopt);
  }
}

void membership::handle(const removal_requested& event) {
  send(event.member, leave_request{cluster_id_});
}

void membership::receive(const node_incarnation& /*from*/, const leave_request& received) {
  if (self_ != 0 && received.cluster_id == cluster_id_) {
    handle(leave_requested{});
  }
}

// True when all duties let this member leave, and all members know that: then no member sends to
// its former shards.
bool membership::has_handed_off() {
  const member* const own = state_ ? state_->find(self_) : nullptr;
  const auto holds_back = [this](const std::shared_ptr<leader_duty>& each) {
    return each->is_used(*state_) && !each->may_leave(*state_, self_);
  };
  if (own == nullptr || own->status != member_status::leaving ||
      std::ranges::any_of(settings_.duties, holds_back) || is_joint_stop_due(*state_, gossip_)) {
    handed_off_at_ = 0;
    return false;
  }
  if (!has_duties() || state_->members().size() == 1) {
    return true;
  }
  if (handed_off_at_ == 0) {
    handed_off_at_ = state_->get().index;
    known_to_all_at_.reset();
  }
  if (applied_by_all_ >= handed_off_at_ && !known_to_all_at_) {
    known_to_all_at_ = now_;
  }
  return known_to_all_at_ && now_ - *known_to_all_at_ >= last_messages;
}

// The leader removes this member when another one has its vote.
void membership::continue_leaving() {
  if (!leaving_since_) {
    return;
  }
  if (!has_stopped_ && has_handed_off()) {
    has_stopped_ = true;
    lease_->give_up();
    lease_->renew_at_once();  // tells the leader
  }
  // A store outlives the last member. The next nodes would wait for it, unless it is removed.
  const bool is_last = has_stopped_ && state_->members().size() == 1;
  if (is_last && settings_.has_store && !std::exchange(is_removing_self_, true)) {
    commands_.add({remove_members{{self_}}}, std::nullopt);
  }
  const duration passed = now_ - *leaving_since_;
  // A member whose copies are needed outlasts an election.
  const bool is_delayed = now_ < stays_until_ && now_ - leader_seen_at() < election_time_max;
  const bool is_overdue =
      passed >= leave_timeout || (passed >= leave_timeout_without_leader && !has_leader());
  if ((is_overdue && !is_delayed) || (is_last && !settings_.has_store)) {
    end(end_reason::left, std::nullopt);
  }
}

}  // namespace casty::cluster
