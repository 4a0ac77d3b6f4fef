/// @file
/// The rules of Raft as a state machine without I/O, clock and threads.
///
/// A driver calls `step` for each event, and carries out the output before the next step:
///
/// - Writes reach the disk in the order of their numbers, each completely or not at all.
/// - A message leaves when the write named by `send_after` is durable.
/// - Messages may be lost, duplicated, delayed and reordered. The core repeats what matters.
/// - After a failed write the core does nothing more.
///
/// @source  Ongaro 2014, "Consensus: Bridging Theory and Practice". Numbers in comments are its
///          sections.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "consensus/raft_log.hpp"
#include "consensus/raft_types.hpp"
#include "consensus/request_window.hpp"

namespace casty::consensus {

/// @thread  One at a time.
class raft_core {
 public:
  raft_core(const raft_settings& settings, duration now, const stored_state& stored);

  void step(duration now, raft_event event);
  [[nodiscard]] raft_output take_output() { return std::exchange(output_, {}); }
  /// The time of the next `tick`.
  [[nodiscard]] duration next_deadline() const noexcept;
  [[nodiscard]] leadership current_leadership() const noexcept;

  [[nodiscard]] log_id self() const noexcept { return settings_.self; }
  /// For a member that learns the timing of its cluster from the log.
  void set_timing(const raft_timing& timing) noexcept {
    settings_.timing = timing;
    set_election_timer();  // the first one may end before a promise that was made before a restart
  }

  /// The voters stay if all members leave together, so any majority of them can continue later.
  [[nodiscard]] bool keeps_voters() const noexcept {
    return settings_.is_durable && log_.voters().size() >= 3;
  }
  /// The disk has not stored entries for so long that the leader has stopped sending new ones.
  [[nodiscard]] bool is_left_behind() const noexcept {
    return is_disk_stuck() && committed_ < leader_committed_;
  }
  [[nodiscard]] bool has_stored_term() const noexcept { return durable_write_ >= vote_write_; }

  // For tests.
  [[nodiscard]] const raft_log& log() const noexcept { return log_; }
  [[nodiscard]] std::uint64_t committed() const noexcept { return committed_; }

 private:
  enum class role : std::uint8_t { follower, pre_candidate, candidate, leader };
  enum class peer_mode : std::uint8_t { probing, streaming, installing };

  // The leader's view of another member.
  struct peer {
    std::uint64_t next = 1;   // the next entry to send
    std::uint64_t match = 0;  // durable there up to here
    peer_mode mode = peer_mode::probing;
    bool is_waiting = false;  // for the reply to a probe, or to a piece of a snapshot
    snapshot sending = {};    // while installing
    std::uint64_t sending_checksum = 0;
    std::uint64_t offset = 0;              // of its next piece
    duration sent_at = {};                 // the last request
    duration replied_at = {};              // when the last reply came
    duration replying_since = {};          // without a pause of an election timeout
    std::optional<duration> reading = {};  // the newest of this leader's clock that has come back
  };
  struct proposal {
    shared_bytes data;
    std::optional<std::uint64_t> term;  // only the leader of this term may append it
    duration deadline;
    bool is_sent = false;
  };
  struct partial_snapshot {
    std::uint64_t index = 0;
    std::uint64_t term = 0;
    std::vector<std::byte> bytes = {};
  };
  // A change of voters waits until a majority of the new list has replied to a request sent now.
  struct planned_change {
    log_ids voters;
    log_id added;
    duration asked_at;
  };

  void handle(const tick& event);
  void handle(const campaign& event);
  void handle(message_received& event);
  void handle(const write_done& event);
  void handle(const write_failed& event);
  void handle(propose& event);
  void handle(const resign& event);
  void handle(members_changed& event);
  void handle(snapshot_saved& event);

  // Elections.
  [[nodiscard]] bool is_plausible(std::uint64_t term) const noexcept;
  [[nodiscard]] bool is_among(const log_ids& voters) const noexcept;
  [[nodiscard]] bool may_lead() const noexcept;
  [[nodiscard]] bool is_majority(const std::set<log_id>& ids) const noexcept;
  [[nodiscard]] bool has_promised() const noexcept;
  void set_election_timer() noexcept;
  [[nodiscard]] duration learner_deadline() const noexcept;
  void begin_trial();
  void begin_election(bool is_handed_over);
  void ask_for_votes(bool is_trial, bool is_handed_over);
  void count_votes();
  void reply_to(const raft_message& message, const vote_request& request);
  void take(const raft_message& message, const vote_reply& reply);
  void take(const raft_message& message, const campaign_now& request);
  void adopt_term(std::uint64_t term);
  void become_follower();

  // Followers.
  void follow(log_id leader);
  void reply_to(const raft_message& message, append_request& request);
  void reply_to(const raft_message& message, install_request& request);
  [[nodiscard]] bool contradicts_committed(const append_request& request) const noexcept;
  [[nodiscard]] std::uint64_t add_entries(append_request& request);
  void restore(snapshot received);
  void commit(std::uint64_t index);

  // Leaders, see raft_leader.cpp.
  void become_leader();
  void lead();
  void take(const raft_message& message, const append_reply& reply);
  void take(const raft_message& message, const install_reply& reply);
  [[nodiscard]] peer* note_reply(log_id from, duration sent_at);
  void update_peers();
  void send_to_peers(bool is_heartbeat);
  void send_entries(log_id id, peer& to, bool is_heartbeat);
  void send_snapshot(log_id id, peer& to);
  void advance_commit();
  void append_as_leader(entry added);
  [[nodiscard]] bool is_stuck() const noexcept;
  [[nodiscard]] bool is_disk_stuck() const noexcept;
  void resign_if_disk_lags();
  [[nodiscard]] bool may_all_leave() const noexcept;
  [[nodiscard]] duration lease_end() const noexcept;
  void change_voters();
  [[nodiscard]] bool has_replies(const planned_change& change) const noexcept;
  void begin_to_resign();
  void transfer_leadership();

  // Commands, see raft_proposals.cpp.
  void send_proposals();
  void take(const raft_message& message, const forwarded_command& command);
  void take(const raft_message& message, const refused_command& command);
  [[nodiscard]] bool append_command(log_id proposer, std::uint64_t request, shared_bytes data);
  void end_late_proposals();
  void end_proposal(std::uint64_t request, outcome result);
  void end_sent_proposals();

  // The value that a majority of voters has reached, this one with `own`.
  template <class Value, class Read>
  [[nodiscard]] Value majority_value(const log_ids& voters, Value own, Value none,
                                     const Read& read) const;
  void send(log_id to, decltype(raft_message::content) content, std::uint64_t send_after = 0);
  void store_vote();
  [[nodiscard]] std::uint64_t next_write() const noexcept { return write_number_ + 1; }
  void finish_step();

  raft_settings settings_;
  const bool was_new_;
  const duration started_at_;
  std::uint64_t random_;
  duration now_;
  bool has_failed_ = false;

  raft_log log_;
  term_and_vote vote_;
  std::uint64_t vote_write_ = 0;  // with the present term and vote
  std::uint64_t committed_;
  std::uint64_t delivered_;
  std::uint64_t leader_committed_ = 0;  // in its last request
  storage_write write_;  // of this step
  std::uint64_t write_number_ = 0;
  std::uint64_t durable_write_ = 0;
  std::deque<std::pair<std::uint64_t, duration>> open_writes_;  // and when they began

  role role_ = role::follower;
  log_id leader_ = 0;
  duration contact_at_ = duration::nanoseconds(INT64_MIN);
  duration election_at_;
  std::set<log_id> votes_;
  partial_snapshot incoming_;

  std::vector<log_member> members_;
  duration leaving_changed_at_ = {};  // the number of leaving members
  std::map<log_id, peer> peers_;
  std::uint64_t term_start_ = 0;                // the first entry of this leader
  std::map<log_id, recent_numbers> forwarded_;  // the requests of each member
  duration lead_at_ = {};                       // the next look at peers and writes
  std::uint64_t awaited_index_ = 0;             // committed, but perhaps not on this leader's disk
  duration awaited_since_ = {};
  bool is_resigning_ = false;
  duration resigned_at_ = {};
  std::optional<planned_change> planned_change_;

  std::map<std::uint64_t, proposal> proposals_;  // by request
  std::size_t sent_proposals_ = 0;
  raft_output output_;
};

}  // namespace casty::consensus
