/// @file
/// The membership of one incarnation of a node, as a state machine without I/O, clock and threads.
///
/// A driver calls `step` for each event, and carries out the output before the next step. It
/// connects the core with an agreed log and a transport:
///
/// - The events `committed`, `term_started` and `restored` are the calls of the agreed log, in its
///   order.
/// - Messages may be lost, delayed and reordered. The core repeats what matters.
/// - The clock also counts while the machine is suspended.
/// - Incarnations of one address grow. After `ending`, the driver starts a new core with the next
///   one, and a new agreed log.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/membership/formation.hpp"
#include "cluster/membership/gossip.hpp"
#include "cluster/membership/leader_decisions.hpp"
#include "cluster/membership/leader_duty.hpp"
#include "cluster/membership/member_lease.hpp"
#include "cluster/membership/member_watch.hpp"
#include "cluster/membership/membership_messages.hpp"
#include "cluster/membership/open_commands.hpp"
#include "cluster/membership/quorum_loss.hpp"
#include "cluster/membership/roll_calls.hpp"
#include "cluster/membership/split_watch.hpp"
#include "cluster/membership/stopped_members.hpp"
#include "cluster/state/cluster_state.hpp"
#include "net/peer/handshake.hpp"

namespace casty::cluster {

struct membership_settings {
  node_description self = {};
  std::vector<std::string> seed_nodes = {};
  formation_settings first = {};  // used if this node is the first founder
  leader_duties duties = {};
  std::uint32_t founders_min = 0;  // see `formation`
  std::vector<std::string> excluded_founders = {};
  std::uint64_t stored_cluster_id = 0;  // of the log on disk, which the driver has started; 0: none
  bool has_waiting_log = false;         // see `restart_wait`; no cluster forms meanwhile
  unsigned failures = 0;  // incarnations before this one that were removed, or had a corrupt log
  gossip_pace gossip = {};
  bool is_local = false;   // see `formation`
  bool has_store = false;  // which keeps the agreed log, and alone decides about the cluster
  std::vector<member_id> stopped = {};  // of the stored log: see `stopped_members`
};

// Events.

struct tick {};
struct connection_refused {
  std::string address;
};
/// A handshake has shown the incarnation of another node.
struct incarnation_met {
  node_incarnation node;
};
/// A message for the agreed log has arrived, and this node has none. The output may start one.
struct log_contacted {
  std::uint64_t cluster_id;
};
/// The status of the agreed log has changed, such as its leader or its voters.
struct log_changed {
  std::uint64_t term = 0;
  std::uint64_t leader = 0;     // log id; 0: none
  duration acts_until = {};     // the end of the leader lease; only on the leader
  std::uint64_t last_term = 0;  // of the newest entry
  std::uint64_t last_index = 0;
  std::vector<std::uint64_t> voters = {};  // log ids
  bool is_cut_off = false;                 // from the store, or from new entries by its own disk
  bool keeps_voters = false;               // see `raft_core::keeps_voters`
};
/// A node that is not a member, and has no leader, has read the entries that it cannot apply yet.
struct log_read {
  std::vector<node_incarnation> admitted;  // by them, and still members or voters after them
};
struct committed {
  std::uint64_t index;
  byte_view command;
};
struct term_started {
  std::uint64_t index;
  std::uint64_t term;
  std::uint64_t leader;        // log id
  byte_view description = {};  // see `cluster_state::start_term`
};
struct restored {
  std::uint64_t index;
  byte_view state;
};
/// A proposal was refused, or it is unknown whether it will appear in the log.
struct proposal_failed {
  std::uint64_t request;
  bool may_appear;
  bool is_too_large = false;  // final
};
/// Proposes a change for a user of this node, such as `arrive`.
struct change_requested {
  std::uint64_t token;  // comes back with the result
  change content;
};
/// Publishes a record of this node to all members.
struct record_written {
  std::string key;
  std::optional<std::string> value;
};
struct leave_requested {};
struct leave_delayed {
  duration span;
};
/// Asks another member to leave.
struct removal_requested {
  member_id member;
};
/// From or to `cluster_clock`. It travels as a gossip record without a writer.
struct clock_message {
  std::string address;  // of the other node
  std::string text;
};
using membership_event =
    std::variant<tick, membership_message, connection_refused, incarnation_met, log_contacted,
                 log_changed, committed, term_started, restored, proposal_failed, change_requested,
                 record_written, leave_requested, removal_requested, leave_delayed,
                 roll_call_requested, clock_message, log_read>;

// Outputs.

struct log_start {
  std::uint64_t cluster_id = 0;
  // The snapshot with which a founder begins. All others get theirs from the leader.
  std::uint64_t index = 0;
  std::shared_ptr<const std::vector<std::byte>> state = {};
  std::vector<std::uint64_t> voters = {};  // log ids
  bool is_candidate = false;               // this founder starts an election at once
};
struct saved_state {
  std::uint64_t index = 0;
  std::shared_ptr<const std::vector<std::byte>> state = {};
};
struct change_ended {
  std::uint64_t token = 0;
  change_result result = {};
};
enum class end_reason : std::uint8_t {
  left,
  removed,   // by the leader, although the node is alive
  gave_up,   // the cluster can never have a leader again, or an older one exists
  corrupt,   // the agreed log contains bytes that this node cannot read, perhaps of a later version
  changed,   // an operator forms the cluster, or continues it, without other nodes
  replaced,  // the store has lost entries, or holds another cluster
  split,     // another cluster with the same id goes on
};
struct ending {
  end_reason reason = {};
  std::optional<duration> restart_after = {};  // as a new member
  std::string detail = {};
  std::vector<member_id> stopped = {};  // to be stored: see `stopped_members`
};
/// True if this end counts as a failure. After several failures in a row, the node waits longer
/// before it joins again.
[[nodiscard]] inline bool has_failed(const ending& ended) noexcept {
  return ended.reason == end_reason::removed || ended.reason == end_reason::corrupt;
}
using local_event = member_lease::change;

struct membership_output {
  std::vector<membership_message> messages = {};
  std::optional<log_start> start_log = {};
  std::vector<proposal> proposals = {};
  bool has_new_members = false;  // to be given to the agreed log
  bool has_new_state = false;    // a command has changed the cluster state
  std::optional<saved_state> saved = {};
  std::vector<cluster_event> events = {};  // in the same order on all nodes
  // This node has become a member. These events lead to its state, without the history before.
  std::optional<std::vector<cluster_event>> joined = {};
  std::vector<local_event> lease_events = {};
  std::vector<change_ended> changes = {};
  std::vector<service_message> service_messages = {};  // from the duties of the leader
  // Gossip records of other members that have changed or ended.
  std::vector<std::pair<member_id, std::string>> records = {};
  std::vector<std::string> refused_records = {};  // of this node: the reasons
  std::vector<clock_message> clock_messages = {};
  std::vector<std::string> rivals = {};  // the members of a second cluster with this id
  std::optional<ending> ended = {};      // nothing happens afterwards
};

/// @thread  One at a time.
class membership {
 public:
  membership(membership_settings settings, duration now);

  void step(duration now, membership_event event);
  [[nodiscard]] membership_output take_output() { return std::exchange(output_, {}); }
  /// The time of the next `tick`.
  [[nodiscard]] duration next_deadline() const noexcept { return deadline_; }

  /// The end of the member lease. Check it after reading the clock, and before each effect.
  [[nodiscard]] duration may_act_until() const noexcept;
  /// Null until this node has received the state of a cluster.
  [[nodiscard]] const cluster_state* state() const noexcept { return state_ ? &*state_ : nullptr; }
  /// 0 until this incarnation is a member.
  [[nodiscard]] member_id self() const noexcept { return self_; }
  [[nodiscard]] std::uint64_t cluster_id() const noexcept { return cluster_id_; }
  /// All members have applied the log up to this index.
  [[nodiscard]] std::uint64_t applied_by_all() const noexcept { return applied_by_all_; }
  [[nodiscard]] bool has_leader() const noexcept;
  /// This node has the leader lease, and its duties have begun the term.
  [[nodiscard]] bool leads_at(duration now) const noexcept {
    return now < log_.acts_until && decisions_;
  }
  /// There has been no leader for a while. False shortly after the start of the agreed log.
  [[nodiscard]] bool lacks_leader() const noexcept;
  [[nodiscard]] const log_changed& log() const noexcept { return log_; }
  /// True only on the leader: the shards of this member, or former member, may be given to others.
  [[nodiscard]] bool has_lease_ended(member_id id) const noexcept;
  [[nodiscard]] const gossip& records() const noexcept { return gossip_; }
  /// This node reports no silent members, because it may have the problem itself.
  [[nodiscard]] bool is_doubting() const noexcept { return watch_ && watch_->is_doubting(now_); }
  /// The newest known incarnation at an address. Earlier ones cannot become members.
  [[nodiscard]] std::uint64_t newest_at(const std::string& address) const;
  /// Log ids of voters that can never vote again.
  [[nodiscard]] std::vector<std::uint64_t> lost_voters() const {
    return quorum_.lost_among(log_.voters);
  }
  /// The time of the last message from a leader, or of the start of the agreed log.
  [[nodiscard]] duration leader_seen_at() const noexcept {
    return std::max(confirmed_at_, started_at_);
  }
  /// The shortest time without a leader after which members send heartbeats to all others.
  [[nodiscard]] duration heartbeats_to_all_delay() const noexcept;
  /// Founders for which this node waits.
  [[nodiscard]] std::vector<std::string> missing_founders() const;
  /// False while this node waits to form a cluster, unless a member has replied.
  [[nodiscard]] bool may_have_cluster() const noexcept { return !formation_ || !contact_.empty(); }
  [[nodiscard]] const std::vector<node_description>& callers() const noexcept { return callers_; }
  /// A member of an existing cluster that has not admitted this node for a while, or nothing.
  [[nodiscard]] std::string idle_contact() const;
  /// This node takes part in forming a cluster. Otherwise it can only join one.
  [[nodiscard]] bool is_founder() const;
  /// All founders have ended, and would form another cluster soon after their restart. So this
  /// member contacts them often, and its host connects to them without a delay.
  [[nodiscard]] bool seeks_founders() const;
  /// The events that lead from no cluster to the state. None while this node is not a member.
  [[nodiscard]] std::vector<cluster_event> state_as_events() const;

 private:
  // The agreed log, see membership.cpp.
  void handle(const tick& /*event*/) {}
  void handle(const membership_message& event);
  void handle(const connection_refused& event);
  void handle(const incarnation_met& event);
  void handle(const log_contacted& event);
  void handle(const log_changed& event);
  void handle(const log_read& event) { quorum_.set_unapplied(event.admitted); }
  void handle(const committed& event);
  void handle(const term_started& event);
  void handle(const restored& event);
  void handle(const proposal_failed& event);
  void handle(const change_requested& event);
  void handle(const record_written& event);
  void handle(const leave_requested& event);
  void handle(const removal_requested& event);
  void handle(const leave_delayed& event) { stays_until_ = now_ + event.span; }
  void handle(const roll_call_requested& event);
  void handle(const clock_message& event);
  [[nodiscard]] cluster_state& agreed_state();
  void publish(std::vector<cluster_event> events);
  void update_members();
  void index_members();
  [[nodiscard]] const member* find(const node_incarnation& node) const;
  void begin_as_member(const member& own);
  void settle(std::uint64_t part, change_result result);
  void save_state();
  void end(end_reason reason, std::optional<duration> restart_after, std::string detail = {});
  void end_removed();
  [[nodiscard]] duration rejoin_delay() const noexcept;
  void finish_step();
  [[nodiscard]] duration next_event() const noexcept;

  // Without a cluster, and between clusters, see membership_joining.cpp.
  void form();
  void start_log(std::uint64_t cluster_id, const first_state* first);
  void contact_founders();
  void request_to_join();
  [[nodiscard]] std::set<std::string> possible_members() const;
  void consider_giving_up();
  void receive(const node_incarnation& from, const formation_message& received);
  void receive(const node_incarnation& from, const heartbeat& received);
  void receive(const node_incarnation& from, const newcomer& received);
  void receive(const node_incarnation& from, const introduction& received);
  void receive(const node_incarnation& from, const removal_notice& received);
  void receive(const node_incarnation& from, const join_request& received);
  void receive(const node_incarnation& from, const join_check& received);
  void receive(const node_incarnation& from, const join_reply& received);
  [[nodiscard]] bool receive_without_writer(const membership_message& event);
  [[nodiscard]] heartbeat make_heartbeat() const;
  [[nodiscard]] introduction introduce() const;
  [[nodiscard]] introduction introduce_members() const;
  void compare_members(const node_incarnation& from, const std::vector<node_incarnation>& others);

  // Among members, see membership_watching.cpp.
  void watch();
  void renew_lease();
  void lead();
  void perform_duties();
  [[nodiscard]] bool has_duties() const;
  void send_heartbeats();
  void send_gossip();
  void gossip_soon();
  [[nodiscard]] bool has_handed_off();
  void continue_leaving();
  void stop_together();
  void receive(const node_incarnation& from, const lease_renewal& received);
  void receive(const node_incarnation& from, const lease_confirmation& received);
  void receive(const node_incarnation& from, const leave_request& received);
  template <std::convertible_to<service_message> Message>
  void receive(const node_incarnation& /*from*/, const Message& received) {
    if (self_ != 0 && received.cluster_id == cluster_id_) {
      output_.service_messages.emplace_back(received);
    }
  }
  void receive(const node_incarnation& from, const probe& received);
  void receive(const node_incarnation& from, const gossip_digest& received);
  void receive(const node_incarnation& from, const gossip_versions& received);
  void receive(const node_incarnation& from, const gossip_records& received);

  [[nodiscard]] bool is_running() const noexcept { return cluster_id_ != 0; }
  [[nodiscard]] bool acts() const noexcept { return leads_at(now_); }
  [[nodiscard]] bool is_voter() const noexcept;
  void send(const std::string& to, message_content content, std::uint64_t to_incarnation = 0);
  void send(member_id to, message_content content);

  const membership_settings settings_;
  duration now_;
  duration deadline_;
  membership_output output_;
  bool has_ended_ = false;
  quorum_loss quorum_;
  gossip gossip_;

  // Without a cluster.
  std::optional<formation> formation_;
  std::string contact_;  // a member that has replied
  duration form_at_ = {};
  duration contacted_at_ = {};  // by the first member
  duration last_contacted_at_ = {};

  // With a cluster.
  std::uint64_t cluster_id_ = 0;
  duration started_at_ = {};  // the log
  log_changed log_;
  std::optional<cluster_state> state_;
  std::vector<member_id> member_ids_;  // in ascending order
  std::unordered_map<std::string, member_id> ids_by_address_;
  std::uint64_t unsaved_commands_ = 0;
  std::size_t unsaved_bytes_ = 0;
  member_id self_ = 0;
  open_commands commands_;
  std::map<std::uint64_t, std::uint64_t> tokens_;  // of users' changes, by request
  std::optional<member_watch> watch_;
  std::optional<member_lease> lease_;
  duration confirmed_at_ = {};          // the last renewal
  node_incarnation asked_leader_ = {};  // to renew the lease
  std::uint64_t applied_by_all_ = 0;
  duration heartbeat_at_ = {};
  duration gossip_at_ = {};
  duration early_gossip_from_ = {};  // see `gossip_soon`
  duration contact_founders_at_ = {};
  std::set<member_id> refusing_founders_;  // silent since they have refused a connection
  duration forget_at_ = {};
  std::vector<node_description> callers_;  // see `formation`
  roll_calls roll_calls_;
  split_watch splits_;
  std::optional<duration> leaving_since_;
  duration stays_until_ = {};
  std::uint64_t handed_off_at_ = 0;  // log index: this leaving member owns no shards any more
  std::optional<duration> known_to_all_at_;
  bool has_stopped_ = false;  // it serves no shards, and no member sends to them
  bool is_removing_self_ = false;
  stopped_members stopped_{settings_.stopped, gossip_};

  // On the leader.
  std::optional<leader_decisions> decisions_;
  duration lead_at_ = {};
  std::uint64_t decision_ = 0;                       // the request that is open
  std::vector<std::uint64_t> duty_requests_;         // the open request of each duty; 0: none
  std::map<std::string, std::uint64_t> admissions_;  // open requests, by address
};

}  // namespace casty::cluster
