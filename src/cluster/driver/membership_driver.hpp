/// @file
/// Runs the membership of a node: connects the core with the agreed log, the network and the clock.
///
/// A node is a member in one incarnation after the other. Each has its own core and its own log.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/driver/seed_names.hpp"
#include "cluster/membership/membership.hpp"
#include "consensus/raft_driver.hpp"
#include "consensus/raft_host.hpp"
#include "consensus/raft_storage.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// The functions that membership needs from its node, and the events that it reports.
///
/// @thread  The event loop.
class membership_host {
 public:
  /// A clock that also counts while the machine is suspended.
  [[nodiscard]] virtual duration now() const = 0;
  [[nodiscard]] virtual std::unique_ptr<net::operation> after(duration span,
                                                              std::function<void()> then) = 0;
  [[nodiscard]] virtual std::uint64_t random() = 0;
  /// Best effort: the message may be lost, and must not be kept for a later connection.
  virtual void send(const std::string& address, consensus::message_lane lane,
                    byte_view message) = 0;
  /// Opens the storage of the agreed log. The driver has closed the last one, whose writes may not
  /// have ended yet.
  ///
  /// @throws  `casty::error` with unavailable: the driver tries again.
  [[nodiscard]] virtual std::unique_ptr<consensus::raft_storage> open_storage() = 0;

  /// The state of the cluster has changed. Before the events that follow from it.
  virtual void state_changed() = 0;
  /// Begins with the events that lead to the state in which this node has become a member.
  virtual void happened(const cluster_event& event) = 0;
  virtual void lease_changed(local_event changed) = 0;
  /// After each step: the end of the member lease, until which this node may serve its shards.
  virtual void lease_extended(duration until) = 0;
  /// A message from a duty of the leader, which may repeat it.
  virtual void service_message_received(const service_message& message) = 0;
  /// A change of `request_change` has been applied, or never will be.
  virtual void change_ended(const change_ended& ended) = 0;
  /// A gossip record of another member has changed, or has ended with it. See
  /// `membership::records`.
  virtual void record_changed(member_id writer, const std::string& key) = 0;
  /// A record of this node is too large.
  virtual void record_refused(const std::string& reason) = 0;
  /// A change waits for members of an earlier release.
  virtual void level_missing(const missing_level& /*missing*/) {}
  virtual void ended(const ending& reason) = 0;

 protected:
  ~membership_host() = default;
};

/// Incarnations of a member that one process can have before it runs out of numbers.
inline constexpr std::uint64_t incarnations_per_process = 4096;

struct membership_driver_settings {
  std::string address = {};
  std::uint64_t process_incarnation = 0;  // greater than in all earlier processes at this address
  std::vector<std::string> roles = {};
  std::string version = {};  // of the program
  leader_duties duties = {};
  formation_settings first = {};
  gossip_pace gossip = {};
  bool is_local = false;  // see `formation`
};

/// @thread  The event loop.
class membership_driver final : private consensus::raft_host, private consensus::agreed_log_events {
 public:
  /// @param host  Outlives the driver.
  membership_driver(membership_driver_settings settings, membership_host& host);
  membership_driver(const membership_driver&) = delete;
  membership_driver& operator=(const membership_driver&) = delete;
  ~membership_driver() = default;

  /// Continues with the stored log, if there is one. Otherwise it forms a cluster, or joins one.
  ///
  /// @throws  `casty::error` with unavailable, from the storage.
  void start();
  /// Takes a message that the host of another node has sent.
  ///
  /// @throws  `casty::error` with corrupt.
  void receive(const std::string& from, byte_view message);
  void connection_refused(const std::string& address);
  /// To be called after the storage has reported a write.
  void log_written();

  /// Proposes a change for this member. The host gets the token with the result, unless this
  /// incarnation ends before.
  void request_change(std::uint64_t token, const change& wanted);
  /// Publishes a record of this node to all members, also of later clusters. Nothing deletes it.
  void write_record(const std::string& key, std::optional<std::string> value);

  /// Leaves the cluster in order. `has_left` is true in the end, also if nobody replies.
  void leave();
  [[nodiscard]] bool has_left() const noexcept { return has_left_; }
  /// The other member leaves in order, if it receives the request.
  void ask_to_leave(member_id other) { step(removal_requested{other}); }

  /// True while this node forms a cluster, or looks for one.
  [[nodiscard]] bool is_forming() const noexcept {
    return core() != nullptr && core()->cluster_id() == 0;
  }
  /// Sets the founders. A node without a cluster begins again with them, as after a restart: other
  /// founders may have agreed on the earlier ones.
  void set_founders(founder_list founders);
  /// Forms the cluster without founders that do not run. For a node without a cluster.
  void form_without(std::vector<std::string> founders);
  /// Continues the cluster with the state of this node, which alone votes from now on. The other
  /// members join again when they meet this node. Call it only if `can_take_over`, and if the
  /// majority of the voters is lost.
  ///
  /// @returns  False, without an effect, if the end of the log removes this node's member.
  [[nodiscard]] bool take_over();
  [[nodiscard]] bool can_take_over() const noexcept;

  /// Null while this node waits to join again, and after it has left.
  [[nodiscard]] const membership* core() const noexcept {
    return core_ && !has_ended_ ? &*core_ : nullptr;
  }

 private:
  // raft_host
  [[nodiscard]] duration now() const override { return host_.now(); }
  void wake_at(duration deadline) override;
  void send(consensus::log_id to, consensus::message_lane lane, byte_view message) override;
  // agreed_log_events
  void check(consensus::log_id proposer, byte_view command) override;
  void committed(std::uint64_t index, byte_view command) override;
  void term_started(std::uint64_t index, std::uint64_t term, consensus::log_id leader) override;
  void restore(std::uint64_t index, byte_view state) override;
  void failed(const error& reason) override;

  void begin(const std::optional<consensus::stored_log>& stored, bool is_candidate);
  void begin_again();
  void notify_if_outdated(const node_incarnation& sender);
  void continue_after(std::uint64_t incarnation);
  void step(membership_event event);
  void handle(membership_output& output);
  void start_log(const log_start& started);
  void open_log(const consensus::stored_log& stored, bool is_candidate);
  void learn_addresses(const std::vector<consensus::entry>& entries);
  void learn_address(consensus::log_id log, const std::string& address);
  [[nodiscard]] bool is_expected(consensus::log_id sender) const noexcept;
  void update_log_members();
  void propose(const proposal& proposed);
  void end(const ending& reason);
  template <class Call>
  void call_log(const Call& call);
  void note_log_status();
  void set_timer();

  const membership_driver_settings settings_;
  membership_host& host_;

  std::map<std::string, std::string> records_;
  // A log that begins with the state of an earlier one.
  struct succession {
    std::uint64_t cluster_id;
    consensus::snapshot state;
  };

  std::uint64_t next_incarnation_ = settings_.process_incarnation * incarnations_per_process;
  bool keeps_log_ = false;  // the next incarnation continues the stored log
  founder_list founders_;
  std::vector<std::string> excluded_founders_;  // until this node has a cluster
  std::optional<succession> succession_;        // begins the next incarnation
  std::uint64_t epoch_base_ = 0;                // if this process forms another cluster
  unsigned failures_ = 0;  // incarnations, one after the other, see `membership_settings`
  consensus::log_id log_id_ = 0;
  std::optional<membership> core_;
  std::deque<membership_output> outputs_;
  bool is_handling_ = false;
  bool has_ended_ = false;  // this incarnation
  bool has_joined_ = false;  // this incarnation; the events before are history
  bool is_leaving_ = false;
  bool has_left_ = false;
  duration wake_at_ = duration::max();
  std::unique_ptr<net::operation> timer_;
  std::unique_ptr<net::operation> restart_;

  consensus::raft_timing log_timing_;
  std::unique_ptr<consensus::raft_storage> storage_;
  std::unique_ptr<consensus::raft_driver> log_;
  std::unique_ptr<net::operation> log_timer_;
  unsigned log_calls_ = 0;  // that have not returned
  log_changed log_status_;
  std::map<consensus::log_id, std::string> addresses_;  // of logs that the state does not contain
};

}  // namespace casty::cluster
