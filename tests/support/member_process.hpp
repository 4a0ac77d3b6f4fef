/// @file
/// One simulated process: the cores of membership and of Raft, with a clock and a disk.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/membership/membership.hpp"
#include "consensus/raft_driver.hpp"
#include "support/raft_disk.hpp"

namespace support {

using casty::byte_view;
using casty::duration;
namespace cluster = casty::cluster;
namespace consensus = casty::consensus;

/// Outlives the processes of its machine.
struct member_disk {
  std::optional<consensus::stored_log> log;
};

class member_process final : public consensus::raft_host,
                             public consensus::agreed_log_events,
                             public consensus::raft_storage {
 public:
  /// The network and the observers of a process.
  class surroundings {
   public:
    [[nodiscard]] virtual duration now() const = 0;
    virtual void send(const member_process& from, cluster::membership_message message) = 0;
    virtual void send(const member_process& from, consensus::log_id to, byte_view message) = 0;
    /// @param index  Of the log entry that was applied; 0 for other events.
    virtual void stepped(const member_process& process, std::uint64_t index,
                         const cluster::membership_output& output) = 0;

   protected:
    ~surroundings() = default;
  };
  struct options {
    std::size_t machine = 0;
    double clock_rate = 1;
    std::uint64_t seed = 0;
    cluster::cluster_timing timing = {};
  };

  member_process(surroundings& world, const options& chosen, cluster::membership_settings settings,
                 member_disk& disk)
      : world_(world),
        options_(chosen),
        started_at_(world.now()),
        node_(settings.self),
        disk_(disk),
        core_(std::move(settings), now()) {}
  member_process(const member_process&) = delete;
  member_process& operator=(const member_process&) = delete;
  ~member_process() = default;

  /// Continues with the log on the disk.
  void start_stored_log() {
    begin_log(*load(), false);
    finish();
  }
  void handle(cluster::membership_event event) {
    step(std::move(event), 0);
    finish();
  }
  void receive(byte_view message) { handle(cluster::decode_message(message)); }
  void receive(std::uint64_t cluster_id, byte_view log_message) {
    if (log_ == nullptr) {
      handle(cluster::log_contacted{cluster_id});
    }
    if (log_ != nullptr && !ended_) {
      log_->receive(log_message);
      finish();
    }
  }
  void wake() {
    while (!writes_.empty() && now() >= writes_.front().first) {
      const write_result done = std::move(writes_.front().second);
      writes_.pop_front();
      done(nullptr);
      finish();
    }
    if (log_ != nullptr && now() >= log_timer_) {
      log_timer_ = duration::max();
      log_->wake();
      finish();
    }
    if (now() >= core_.next_deadline()) {
      handle(cluster::tick{});
    }
  }
  /// By the clock of the world.
  [[nodiscard]] duration wakes_at() const {
    const duration written = writes_.empty() ? duration::max() : writes_.front().first;
    const duration local = std::min({core_.next_deadline(), log_timer_, written});
    return local == duration::max()
               ? local
               : std::max(world_time(local) + duration::nanoseconds(1), paused_until);
  }
  /// The time of the world at a time of this process.
  [[nodiscard]] duration world_time(duration local) const {
    const auto left = static_cast<double>((local - now()).count());
    return world_.now() +
           duration::nanoseconds(static_cast<std::int64_t>(left / options_.clock_rate));
  }

  /// The clocks of all machines begin at another time.
  [[nodiscard]] duration now() const override {
    const auto passed = static_cast<double>((world_.now() - started_at_).count());
    return duration::seconds(1000 + static_cast<std::int64_t>(node_.incarnation)) +
           duration::nanoseconds(static_cast<std::int64_t>(passed * options_.clock_rate));
  }
  [[nodiscard]] std::size_t machine() const { return options_.machine; }
  [[nodiscard]] const cluster::node_description& node() const { return node_; }
  [[nodiscard]] const cluster::membership& core() const { return core_; }
  [[nodiscard]] const std::optional<cluster::ending>& ended() const { return ended_; }
  [[nodiscard]] bool has_log() const { return log_ != nullptr; }
  /// @param exists  Tells whether a log still exists.
  template <class Exists>
  [[nodiscard]] bool has_lost_quorum(const Exists& exists) const {
    const std::vector<consensus::log_id>& voters = log_->core().log().voters();
    return static_cast<std::size_t>(std::ranges::count_if(voters, exists)) <= voters.size() / 2;
  }
  [[nodiscard]] bool may_act() const { return !ended_ && now() < core_.may_act_until(); }
  [[nodiscard]] bool leads() const {
    return log_ != nullptr && !ended_ && now() < log_->current_leadership().acts_until;
  }

  duration paused_until = {};
  duration write_time = {};  // of the disk

 private:
  void step(cluster::membership_event event, std::uint64_t index) {
    if (ended_) {
      return;
    }
    core_.step(now(), std::move(event));
    cluster::membership_output output = core_.take_output();
    ended_ = output.ended;
    world_.stepped(*this, index, output);
    for (cluster::membership_message& each : output.messages) {
      world_.send(*this, std::move(each));
    }
    if (output.start_log) {
      log_calls_.emplace_back([this, started = *output.start_log] { start_log(started); });
    }
    if (output.has_new_members) {
      has_new_members_ = true;
    }
    if (output.saved) {
      log_calls_.emplace_back(
          [this, saved = *output.saved] { log_->save_snapshot(saved.index, saved.state); });
    }
    for (const cluster::proposal& each : output.proposals) {
      log_calls_.emplace_back([this, each] { propose(each); });
    }
  }

  // Calls the log after the step that has asked for it, never within it.
  void finish() {
    if (is_finishing_) {
      return;
    }
    is_finishing_ = true;
    while (!ended_ && (has_new_members_ || !log_calls_.empty() || has_new_status())) {
      if (std::exchange(has_new_members_, false)) {  // of several commands
        log_->set_members(log_members());
        continue;
      }
      if (log_calls_.empty()) {
        step(status_, 0);
        continue;
      }
      const std::function<void()> next = std::move(log_calls_.front());
      log_calls_.pop_front();
      next();
    }
    is_finishing_ = false;
  }

  [[nodiscard]] bool has_new_status() {
    if (log_ == nullptr) {
      return false;
    }
    const consensus::leadership& seen = log_->current_leadership();
    const consensus::raft_log& log = log_->core().log();
    if (status_.term == seen.term && status_.leader == seen.leader &&
        status_.acts_until == seen.acts_until && status_.last_index == log.last_index() &&
        status_.last_term == log.last_term() && status_.voters == log.voters()) {
      return false;
    }
    status_ = {.term = seen.term,
               .leader = seen.leader,
               .acts_until = seen.acts_until,
               .last_term = log.last_term(),
               .last_index = log.last_index(),
               .voters = log.voters()};
    return true;
  }

  [[nodiscard]] std::vector<consensus::log_member> log_members() const {
    std::vector<consensus::log_member> members;
    for (const auto& [id, each] : core_.state()->members()) {
      members.push_back({each.node.log_id, each.status == cluster::member_status::leaving});
    }
    return members;
  }

  void propose(const cluster::proposal& proposed) {
    log_->propose(proposed.command, proposed.term,
                  [this, request = proposed.request](consensus::outcome result) {
                    if (result != consensus::outcome::applied) {
                      step(cluster::proposal_failed{request, result == consensus::outcome::unknown},
                           0);
                    }
                  });
  }

  void start_log(const cluster::log_start& started) {
    consensus::snapshot founded;
    if (started.state != nullptr) {
      founded = {.index = started.index, .voters = started.voters, .state = started.state};
    }
    begin_log(create({started.cluster_id, node_.log_id}, std::move(founded)), started.is_candidate);
  }
  void begin_log(const consensus::stored_log& stored, bool is_candidate) {
    const cluster::cluster_timing& timing = options_.timing;
    const consensus::raft_settings settings{
        .seed = options_.seed,
        .timing = {.election_timeout_min = timing.election_timeout,
                   .election_timeout_max = timing.election_timeout * 3 / 2,
                   .heartbeat = timing.voter_heartbeat,
                   .learner_heartbeat = timing.learner_heartbeat,
                   .lease_margin = timing.leader_lease_margin}};
    log_ = std::make_unique<consensus::raft_driver>(settings, stored, *this, *this, *this);
    log_->start(is_candidate);
  }

  // consensus::raft_host
  void wake_at(duration deadline) override { log_timer_ = deadline; }
  void send(consensus::log_id to, consensus::message_lane /*lane*/, byte_view message) override {
    world_.send(*this, to, message);
  }

  // consensus::agreed_log_events
  void committed(std::uint64_t index, byte_view command) override {
    step(cluster::committed{index, command}, index);
  }
  void term_started(std::uint64_t index, std::uint64_t term, consensus::log_id leader) override {
    step(cluster::term_started{index, term, leader}, index);
  }
  void restore(std::uint64_t index, byte_view state) override {
    step(cluster::restored{index, state}, 0);
  }
  void failed(const casty::error& reason) override { throw reason; }

  // consensus::raft_storage
  [[nodiscard]] std::optional<consensus::stored_log> load() override {
    ++disk_.log->state.restarts;
    return disk_.log;
  }
  [[nodiscard]] consensus::stored_log create(const consensus::log_identity& identity,
                                             consensus::snapshot founded) override {
    disk_.log = consensus::stored_log{identity, {.saved = std::move(founded)}};
    return *disk_.log;
  }
  void write(consensus::storage_write written, write_result done) override {
    if (disk_.log && disk_.log->identity.id == node_.log_id) {
      apply_write(disk_.log->state, written);
    }
    if (write_time == duration() && writes_.empty()) {
      done(nullptr);
    } else {  // one after the other
      writes_.emplace_back(
          std::max(now(), writes_.empty() ? now() : writes_.back().first) + write_time,
          std::move(done));
    }
  }

  surroundings& world_;
  const options options_;
  const duration started_at_;
  const cluster::node_description node_;
  member_disk& disk_;
  cluster::membership core_;
  std::optional<cluster::ending> ended_;

  std::unique_ptr<consensus::raft_driver> log_;
  duration log_timer_ = duration::max();
  std::deque<std::pair<duration, write_result>> writes_;  // that have not ended
  cluster::log_changed status_;
  std::deque<std::function<void()>> log_calls_;
  bool has_new_members_ = false;
  bool is_finishing_ = false;
};

}  // namespace support
