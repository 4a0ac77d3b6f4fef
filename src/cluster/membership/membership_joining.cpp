// Forming and joining a cluster, and giving it up.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "cluster/membership/membership.hpp"
#include "consensus/voter_changes.hpp"

namespace casty::cluster {

namespace {

constexpr duration form_interval = duration::milliseconds(100);
// Messages are lost until a connection exists. So a node repeats them sooner for a short time after
// each change.
constexpr duration quick_form_interval = duration::milliseconds(10);
constexpr duration quick_form_time = duration::milliseconds(200);
constexpr duration founder_interval = duration::milliseconds(250);
constexpr duration seek_interval = duration::milliseconds(10);  // see `seeks_founders`
constexpr duration forget_interval = duration::seconds(60);
constexpr const char* clock_key = "casty\nclock";

// Finds the cluster that has the newer incarnation of a common founder: 1 for the first, -1 for the
// second, 0 if there is no such founder.
int compare_founders(const std::vector<node_incarnation>& first,
                     const std::vector<node_incarnation>& second) {
  for (const node_incarnation& one : first) {
    const auto other = std::ranges::find(second, one.address, &node_incarnation::address);
    if (other != second.end() && other->incarnation != one.incarnation) {
      return one.incarnation > other->incarnation ? 1 : -1;
    }
  }
  return 0;
}

// Chooses the cluster that gives way to the other: 1 for the first, -1 for the second, 0 if they
// have nothing in common. The cluster with fewer take-overs gives way, and otherwise the cluster
// with the newer incarnation of a common founder.
int compare_clusters(const introduction& first, const introduction& second) {
  if (first.take_overs != second.take_overs) {
    return first.take_overs < second.take_overs ? 1 : -1;
  }
  if (const int order = compare_founders(first.founders, second.founders); order != 0) {
    return order;
  }
  // Two members took over the same cluster.
  return first.take_overs == 0 ? 0 : first.cluster_id > second.cluster_id ? 1 : -1;
}

}  // namespace

void membership::form() {
  if (now_ < form_at_) {
    return;
  }
  const bool is_quick = now_ - std::max(formation_->changed_at(), contacted_at_) < quick_form_time;
  form_at_ = now_ + (is_quick ? quick_form_interval : form_interval);
  if (!contact_.empty()) {
    send(contact_, join_request{identity(settings_.self)});
  }
  if (const std::optional<first_state> formed = formation_->update(now_)) {
    start_log(formed->cluster_id, &*formed);
    return;
  }
  for (const std::string& founder : formation_->founders()) {
    if (founder != settings_.self.address) {
      send(founder, formation_->own());
    }
  }
}

void membership::start_log(std::uint64_t cluster_id, const first_state* first) {
  log_start started{.cluster_id = cluster_id};
  if (first != nullptr) {
    const cluster_state state(*first);
    started.index = state.get().index;
    started.state = std::make_shared<const std::vector<std::byte>>(state.snapshot());
    for (const node_description& each : first->founders) {
      if (started.voters.size() < consensus::wanted_voters(first->founders.size())) {
        started.voters.push_back(each.log_id);
      }
    }
    started.is_candidate = started.voters.front() == settings_.self.log_id;
  }
  output_.start_log = std::move(started);
  cluster_id_ = cluster_id;
  started_at_ = now_;
  callers_ = formation_->callers();
  formation_.reset();
}

heartbeat membership::make_heartbeat() const {
  return {
      .cluster_id = cluster_id_,
      .sender = self_,
      .is_giving_up = quorum_.is_ready(now_, log_.voters),
      .last_term = log_.last_term,
      .last_index = log_.last_index,
      .lost_voters = has_leader() ? std::vector<std::uint64_t>() : quorum_.lost_among(log_.voters)};
}

introduction membership::introduce() const {
  return {.cluster_id = cluster_id_,
          .founders = identities(state_->get().founders),
          .has_leader = has_leader(),
          .take_overs = state_->get().take_overs};
}

introduction membership::introduce_members() const {
  introduction made{.cluster_id = cluster_id_, .has_leader = true};
  for (const auto& [id, each] : state_->members()) {
    made.founders.push_back(identity(each.node));
  }
  return made;
}

void membership::compare_members(const node_incarnation& from,
                                 const std::vector<node_incarnation>& others) {
  const auto is_member = [this](const node_incarnation& each) { return find(each) != nullptr; };
  if (self_ == 0 || !has_leader() || others.empty() || std::ranges::any_of(others, is_member)) {
    return;
  }
  const introduction own = introduce_members();
  if (splits_.may_introduce(now_)) {
    send(from.address, own, from.incarnation);
  }
  const split_watch::finding found = splits_.rival_heard(now_);
  for (const node_incarnation& each : found.is_new ? others : std::vector<node_incarnation>()) {
    output_.rivals.push_back(each.address);
  }
  if (found.is_settled && split_watch::gives_way(own.founders, others, state_->get().founders)) {
    end(end_reason::split, duration());
  }
}

// Of the members that have no connection to a founder, only voters seek it.
bool membership::seeks_founders() const {
  return self_ != 0 && !settings_.has_store && !state_->get().founders.empty() &&
         std::ranges::all_of(state_->get().founders, [&](const node_description& founder) {
           const auto found = ids_by_address_.find(founder.address);
           return found == ids_by_address_.end() ? is_voter()
                                                 : refusing_founders_.contains(found->second);
         });
}

// Contacts founders that are not members. So a founder that restarts finds its cluster before it
// can form another one.
void membership::contact_founders() {
  if (now_ < contact_founders_at_) {
    return;
  }
  const bool is_seeking = seeks_founders();
  contact_founders_at_ = now_ + (is_seeking ? seek_interval : founder_interval);
  if (state_ && (is_voter() || is_seeking)) {
    for (const node_description& founder : state_->get().founders) {
      if (is_seeking || state_->find_address(founder.address) == nullptr) {
        send(founder.address, make_heartbeat());
      }
    }
  }
  if (state_ && self_ == 0) {
    request_to_join();
  }
  if (state_ && now_ >= std::max(forget_at_, started_at_ + forget_interval)) {
    forget_at_ = now_ + forget_interval;
    quorum_.forget_others(*state_, log_.voters);
    quorum_.node_met(identity(settings_.self));
  }
  consider_giving_up();
}

// With a stored log, this node can vote and lead before its new incarnation is a member.
void membership::request_to_join() {
  if (acts()) {
    receive(identity(settings_.self), join_reply{cluster_id_, settings_.self});
  } else if (const member* const leader = state_->find_log(log_.leader); leader != nullptr) {
    send(leader->node.address, join_request{identity(settings_.self)});
  } else {
    // Its earlier incarnation may have been removed, and then no leader contacts this node.
    for (const std::string& address : possible_members()) {
      send(address, join_request{identity(settings_.self)});
    }
  }
}

// The other members as far as this node knows, former members that may still vote, and the member
// that has contacted this node.
std::set<std::string> membership::possible_members() const {
  std::set<std::string> addresses = quorum_.addresses_of(log_.voters);
  for (const auto& [id, each] : state_->members()) {
    addresses.insert(each.node.address);
  }
  for (const node_incarnation& each : quorum_.unapplied()) {
    addresses.insert(each.address);
  }
  addresses.insert(contact_);
  addresses.erase(settings_.self.address);
  addresses.erase("");
  return addresses;
}

void membership::consider_giving_up() {
  if (!lacks_leader() || settings_.has_store) {
    return;
  }
  // Without any entry, this node has nothing to give up.
  if (!state_ || quorum_.may_give_up(now_, log_.voters, *state_, settings_.self.address)) {
    end(end_reason::gave_up, duration());
  }
}

void membership::receive(const node_incarnation& from, const formation_message& received) {
  if (identity(received.node) != from) {
    return;  // a peer cannot pretend to be another founder
  }
  if (!is_running()) {
    if (formation_->receive(now_, received)) {
      send(from.address, formation_->own(), from.incarnation);
    }
    if (formation_->changed_at() == now_) {
      // A confirmation may complete the cluster. Other news of many nodes are answered together.
      form_at_ = received.confirmed.empty() ? std::min(form_at_, now_ + quick_form_interval) : now_;
    }
    return;
  }
  quorum_.node_heard(now_, from, true, false);
  send(from.address, make_heartbeat(), from.incarnation);
}

void membership::receive(const node_incarnation& from, const heartbeat& received) {
  if (!is_running()) {
    const std::optional<first_state>& confirmed = formation_->confirmed();
    if (confirmed && confirmed->cluster_id == received.cluster_id) {
      start_log(received.cluster_id, &*confirmed);
      return;
    }
    formation_->cluster_met(now_);
    if (contact_.empty()) {
      contacted_at_ = now_;
      form_at_ = now_;
    }
    contact_ = from.address;
    last_contacted_at_ = now_;
    send(from.address, newcomer{}, from.incarnation);
    return;
  }
  if (received.cluster_id != cluster_id_) {
    if (state_) {
      send(from.address, introduce(), from.incarnation);
    }
    return;
  }
  quorum_.node_heard(now_, from, received.is_giving_up,
                     std::pair(received.last_term, received.last_index) >
                         std::pair(log_.last_term, log_.last_index));
  // A node that has restarted with a stored log may not know the newest members yet.
  const bool may_know = self_ == 0 || state_->find_address(from.address) != nullptr;
  for (const std::uint64_t voter : log_.voters) {  // other logs would only fill the memory
    if (may_know && std::ranges::find(received.lost_voters, voter) != received.lost_voters.end()) {
      quorum_.log_lost(voter);
    }
  }
  if (!state_) {
    return;
  }
  if (self_ == 0 && received.sender != 0) {
    contact_ = from.address;
  }
  if (received.sender == 0) {  // it has returned with a stored log that knows no leader
    receive(from, join_request{from});
    return;
  }
  const member* const sender = find(from);
  if (watch_ && sender != nullptr && sender->id == received.sender) {
    watch_->heartbeat_received(now_, received.sender);
  }
  if (sender == nullptr && self_ != 0 && has_leader() && !settings_.has_store &&
      splits_.stranger_heard(now_)) {
    send(from.address, introduce_members(), from.incarnation);
  }
  // A member that lags must not take a new member for a removed one.
  if (state_->get().index >= received.sender && state_->find(received.sender) == nullptr) {
    send(from.address, removal_notice{cluster_id_}, from.incarnation);
  }
}

void membership::receive(const node_incarnation& from, const newcomer& /*received*/) {
  if (is_running()) {
    quorum_.node_heard(now_, from, true, false);
  }
}

// Two clusters have met: one of them gives way, if the other has a leader.
void membership::receive(const node_incarnation& from, const introduction& received) {
  if (!state_ || settings_.has_store) {
    return;
  }
  if (received.cluster_id == cluster_id_) {
    compare_members(from, received.founders);
    return;
  }
  // A node that was admitted here, but received no entry, has the same log id in its next cluster.
  quorum_.node_heard(now_, from, true, false);
  const int order = compare_clusters(introduce(), received);
  if (order > 0 && received.has_leader) {
    end(end_reason::gave_up, duration());
  } else if (order < 0 && has_leader()) {
    send(from.address, introduce(), from.incarnation);
  }
}

void membership::receive(const node_incarnation& /*from*/, const removal_notice& received) {
  if (is_running() && received.cluster_id == cluster_id_) {
    end_removed();
  }
}

void membership::receive(const node_incarnation& from, const join_request& received) {
  if (!state_ || find(received.node) != nullptr) {
    return;
  }
  if (acts()) {
    // The check opens a connection. So a node can only name its own address, unless it is a member.
    if (from == received.node || find(from) != nullptr) {
      send(received.node.address, join_check{cluster_id_}, received.node.incarnation);
    }
  } else if (from == received.node) {  // forwarded once
    if (const member* const leader = state_->find_log(log_.leader); leader != nullptr) {
      send(leader->node.address, received);
    }
  }
}

void membership::receive(const node_incarnation& from, const join_check& received) {
  if (self_ == 0 && (!is_running() || received.cluster_id == cluster_id_)) {
    send(from.address, join_reply{received.cluster_id, settings_.self}, from.incarnation);
  }
}

void membership::receive(const node_incarnation& from, const join_reply& received) {
  const std::string& address = received.node.address;
  if (received.node.log_id == settings_.self.log_id && address != settings_.self.address) {
    return;  // it has a copy of this node's `data_dir`
  }
  if (acts() && received.cluster_id == cluster_id_ && from == identity(received.node) &&
      !admissions_.contains(address) && find(from) == nullptr) {
    admissions_[address] = commands_.add({admit{received.node}}, log_.term);
  }
}

// Records with the writer 0 pass between two nodes, which need not be members. Returns false for
// all other messages.
bool membership::receive_without_writer(const membership_message& event) {
  // A leader of release 0.7 asks for this record before it admits a node.
  const auto* const asked = std::get_if<gossip_versions>(&event.content);
  if (asked != nullptr && asked->versions.empty() && self_ == 0) {
    send(event.from.address, gossip_records{.records = {{presence_key, {.value = presence_value}}}},
         event.from.incarnation);
    return true;
  }
  const auto* const told = std::get_if<gossip_records>(&event.content);
  if (told == nullptr || told->writer != 0) {
    return false;
  }
  if (const auto clock = told->records.find(clock_key); clock != told->records.end()) {
    output_.clock_messages.push_back({event.from.address, clock->second.value.value_or("")});
  }
  return true;
}

void membership::handle(const clock_message& event) {
  send(event.address, gossip_records{.records = {{clock_key, {.value = event.text}}}});
}

}  // namespace casty::cluster
