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

#include "cluster/driver/log_engine.hpp"
#include "cluster/driver/membership_host.hpp"
#include "cluster/driver/restart_wait.hpp"
#include "cluster/driver/seed_names.hpp"
#include "cluster/membership/membership.hpp"
#include "consensus/log_store.hpp"

namespace casty::cluster {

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
  bool is_local = false;                  // see `formation`
  consensus::log_store* store = nullptr;  // outlives the driver; null: the embedded Raft
};

/// @thread  The event loop.
class membership_driver final : private log_engine_host {
 public:
  /// @param host  Outlives the driver.
  membership_driver(membership_driver_settings settings, membership_host& host);
  membership_driver(const membership_driver&) = delete;
  membership_driver& operator=(const membership_driver&) = delete;

  /// Continues with the stored log, if there is one. Otherwise it forms a cluster, or joins one.
  ///
  /// @throws  `casty::error` with unavailable, from the storage.
  void start();
  /// Takes a message that the host of another node has sent.
  ///
  /// @throws  `casty::error` with corrupt.
  void receive(const std::string& from, byte_view message);
  /// To be called after the storage has reported a write.
  void log_written();

  /// Proposes a change for this member. The host gets the token with the result, unless this
  /// incarnation ends before.
  void request_change(std::uint64_t token, const change& wanted);
  /// Publishes a record of this node to all members, also of later clusters. Nothing deletes it.
  void write_record(const std::string& key, std::optional<std::string> value);
  /// Passes any other event to the core.
  void request(membership_event event) { step(std::move(event)); }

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

  /// The seeds that have not replied, while this node has a `restart_wait`. Otherwise empty.
  [[nodiscard]] std::vector<std::string> awaited_seeds() const {
    return wait_ ? wait_->missing() : std::vector<std::string>();
  }
  /// Ends that wait, also for later restarts.
  void resume_alone();
  /// See `service_host`.
  void keep_debts(const std::string& text) { engine_->keep_debts(text); }
  [[nodiscard]] std::string kept_debts() const { return engine_->kept_debts(); }

  [[nodiscard]] bool has_store() const noexcept { return settings_.store != nullptr; }
  /// The reason why the last request to the store has failed. Empty after a success.
  [[nodiscard]] std::string store_failure() const { return engine_->store_failure(); }
  /// Why the agreed log waits for the disk of `data_dir`.
  [[nodiscard]] std::optional<error> disk_failure() const { return engine_->disk_failure(); }

  /// Null while this node waits to join again, and after it has left.
  [[nodiscard]] const membership* core() const noexcept {
    return core_ && !has_ended_ ? &*core_ : nullptr;
  }

 private:
  // log_engine_host
  [[nodiscard]] const membership& last_core() const noexcept override { return *core_; }
  void call_log(const std::function<void()>& call) override;
  void begin(const opened_log& opened) override;
  void log_contacted(std::uint64_t cluster_id) override;
  void log_lost() override;
  // agreed_log_events
  void check(consensus::log_id proposer, byte_view command) override;
  void committed(std::uint64_t index, byte_view command) override;
  void term_started(std::uint64_t index, std::uint64_t term, consensus::log_id leader) override;
  void candidate_won(std::uint64_t index, std::uint64_t term, consensus::log_id leader,
                     byte_view description) override;
  void restore(std::uint64_t index, byte_view state) override;
  void failed(const error& reason) override;

  [[nodiscard]] node_description describe_next() const;
  [[nodiscard]] formation_settings first_settings() const;
  void notify_if_outdated(const node_incarnation& sender);
  void continue_after(std::uint64_t incarnation);
  void end_wait(restart_wait::outcome result);
  void step(membership_event event);
  void handle(membership_output& output);
  void update_log_members();
  [[nodiscard]] bool fits(const char* content, std::size_t bytes, std::size_t bytes_max);
  void propose(const proposal& proposed);
  void relay_later();
  void relay();
  void take_relayed(const std::string& from, std::uint64_t cluster_id, byte_view command);
  void end(const ending& reason);
  void note_log_status();
  void set_timer();

  const membership_driver_settings settings_;
  membership_host& host_;

  std::map<std::string, std::string> records_;
  std::uint64_t next_incarnation_ = settings_.process_incarnation * incarnations_per_process;
  founder_list founders_;
  std::vector<std::string> excluded_founders_;  // until this node has a cluster
  std::uint64_t epoch_base_ = 0;                // if this process forms another cluster
  unsigned failures_ = 0;  // incarnations, one after the other, see `membership_settings`
  std::optional<restart_wait> wait_;  // meanwhile, the core has no log and gets no messages
  bool may_wait_ = true;              // no incarnation has got past that wait
  std::optional<membership> core_;
  std::deque<membership_output> outputs_;
  bool is_handling_ = false;
  bool has_ended_ = false;   // this incarnation
  bool has_joined_ = false;  // this incarnation; the events before are history
  bool is_leaving_ = false;
  bool is_joint_stop_due_ = false;
  bool has_left_ = false;
  duration wake_at_ = duration::max();
  std::unique_ptr<net::operation> timer_;
  std::unique_ptr<net::operation> restart_;
  std::map<std::uint64_t, consensus::shared_bytes> unrelayed_;  // open commands, by request
  std::unique_ptr<net::operation> relay_timer_;

  std::unique_ptr<log_engine> engine_;
  unsigned log_calls_ = 0;  // that have not returned
  log_changed log_status_;
};

}  // namespace casty::cluster
