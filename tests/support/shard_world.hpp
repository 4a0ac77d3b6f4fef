/// @file
/// A simulated cluster with sharded entities: `membership_world` with the real `node_shards` and
/// `shard` on each node. Users on all nodes send messages to the entities.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "support/membership_faults.hpp"
#include "support/shard_process.hpp"

namespace support {

class shard_world final : private membership_world::application, private shard_surroundings {
 public:
  shard_world(std::uint64_t seed, const membership_world::options& nodes,
              const shard_habits& chosen = {})
      : shard_surroundings(chosen), members(seed, nodes, this) {}
  shard_world(const shard_world&) = delete;
  shard_world& operator=(const shard_world&) = delete;
  ~shard_world() = default;

  /// The first processes of the cluster run and have a vote, and all shards have owners.
  void start(std::size_t processes = 5) {
    const duration interval = std::exchange(habits.send_interval, duration());
    for (std::size_t at = 0; at < processes; ++at) {
      members.start(at);
    }
    const auto is_complete = [&] {
      return members.is_whole() && is_balanced() && members.leader() &&
             members.core(*members.leader()).log().voters.size() == processes;
    };
    require(members.runs_until(is_complete, duration::seconds(30)), "the shards get no owners");
    habits.send_interval = interval;
    members.run(duration::milliseconds(200) + up_to(duration::milliseconds(200)));
  }

  [[nodiscard]] shard_process* process_at(std::size_t machine) override {
    return machine < running_.size() ? running_[machine] : nullptr;
  }
  /// Requests the hand-off of a random shard, as the leader does.
  ///
  /// @param to  The new owner. Nothing: a random one.
  void move_shard(std::optional<std::size_t> to = {}) {
    const cluster::cluster_state* const state = newest_state();
    if (state == nullptr) {
      return;
    }
    const cluster::shard_type& type = state->get().shards.at("entities");
    const auto shard = static_cast<std::uint32_t>(members.pick(type.rows.size()));
    const cluster::shard_row& row = type.rows[shard];
    const cluster::member* const owner = state->find(row.owner);
    const cluster::member* const next =
        to ? state->find_address(membership_world::address(*to))
           : state->find(type.hosts[members.pick(type.hosts.size())]);
    shard_process* const process =
        owner == nullptr ? nullptr : process_at(membership_world::number_of(owner->node.address));
    if (process != nullptr && next != nullptr) {
      process->request_move({"entities", {.shard = shard, .epoch = row.epoch, .owner = next->id}});
    }
  }
  [[nodiscard]] bool is_handing_off() const {
    return std::ranges::any_of(
        running_, [](const auto* each) { return each != nullptr && each->is_handing_off(); });
  }
  /// A member leaves in order.
  void leave(std::size_t at) {
    process_at(at)->is_sending = false;
    members.send_event(at, cluster::leave_requested{});
  }

  /// The owners and epochs of all shards. Empty if no member may act.
  [[nodiscard]] std::vector<cluster::shard_row> rows() const {
    const cluster::cluster_state* const state = newest_state();
    return state == nullptr ? std::vector<cluster::shard_row>()
                            : state->get().shards.at("entities").rows;
  }
  /// The entities whose shards a node owns.
  [[nodiscard]] std::set<std::uint32_t> entities_of(std::size_t at) const {
    std::set<std::uint32_t> owned;
    if (const cluster::cluster_state* const state = newest_state()) {
      const cluster::shard_type& type = state->get().shards.at("entities");
      const cluster::member* const owner = state->find_address(membership_world::address(at));
      for (std::uint32_t each = 0; each < habits.entities; ++each) {
        if (owner != nullptr && type.rows[each % habits.shards].owner == owner->id) {
          owned.insert(each);
        }
      }
    }
    return owned;
  }
  /// Each shard has an owner, and no shard needs to move.
  [[nodiscard]] bool is_balanced() const {
    const cluster::cluster_state* const state = newest_state();
    if (state == nullptr || !state->get().shards.contains("entities")) {
      return false;
    }
    const cluster::shard_type& type = state->get().shards.at("entities");
    return std::ranges::find(type.rows, 0, &cluster::shard_row::owner) == type.rows.end() &&
           type.users.size() == state->members().size() &&
           cluster::plan_moves(*state, nullptr).empty();
  }
  /// Every entity has replied to a node that runs.
  [[nodiscard]] bool has_replies(duration most, const std::set<std::uint32_t>& except = {}) {
    std::set<std::uint32_t> silent;
    for (std::uint32_t each = 0; each < habits.entities; ++each) {
      silent.insert(each);
    }
    std::erase_if(silent, [&](std::uint32_t each) { return except.contains(each); });
    std::vector<shard_checks::message_id> asks;
    for (const duration end = now() + most; now() < end && !silent.empty();) {
      for (const std::uint32_t each : silent) {
        if (shard_process* const asker = any_process()) {
          asks.push_back(asker->send(each, true));
        }
      }
      members.run(duration::milliseconds(200));
      for (const shard_checks::message_id each : asks) {
        if (checks[each].ask == ask_state::replied) {
          silent.erase(checks[each].entity);
        }
      }
    }
    return silent.empty();
  }
  /// Ends all faults, and checks that everything continues.
  void check_recovery() {
    poisoned = UINT32_MAX;
    habits.slow = 0;
    support::check_recovery(members);
    check_progress();
  }
  /// Every entity replies, all messages arrive, and no hand-off is stuck. A message in a queue of a
  /// shard is open, so these queues have drained.
  void check_progress() {
    habits.send_interval = std::max(habits.send_interval, duration::milliseconds(25));
    require(has_replies(duration::seconds(10)) || members.needs_operator(),
            "an entity does not reply");
    habits.send_interval = duration();
    const bool has_settled = members.runs_until(
        [&] {
          return checks.open_messages() == 0 && checks.open_asks() == 0 && !is_handing_off() &&
                 is_balanced();
        },
        duration::seconds(120), duration::milliseconds(200));  // moves rest for 10, 20 and 40 s
    require(has_settled || members.needs_operator(),
            checks.open_messages() != 0 ? "messages are forgotten" : "a hand-off does not end");
    require(habits.passivate_after != duration() || members.needs_operator() ||
                members.runs_until([&] { return remembered_entities_run(); }, duration::seconds(1)),
            "a remembered entity does not run");
  }

  using shard_surroundings::checks;
  using shard_surroundings::habits;
  using shard_surroundings::poisoned;
  using shard_surroundings::up_to;
  static void require(bool is_kept, const char* broken) { shard_checks::require(is_kept, broken); }
  /// False: `membership_checks` does not compare the leases of members. A run with a wrong lease
  /// then continues until the shards show the damage.
  bool compares_leases = true;

 private:
  [[nodiscard]] bool remembered_entities_run() {
    const cluster::cluster_state* const state = newest_state();
    const auto is_running = [&](std::uint32_t shard, const std::string& entity) {
      const cluster::member* const owner =
          state->find(state->get().shards.at("entities").rows[shard].owner);
      return owner != nullptr && process_at(membership_world::number_of(owner->node.address))
                                     ->shard(shard)
                                     .runs(entity);
    };
    for (std::uint32_t shard = 0; shard < habits.shards; ++shard) {
      if (!std::ranges::all_of(checks.list(shard),
                               [&](const auto& each) { return is_running(shard, each); })) {
        return false;
      }
    }
    return true;
  }

  struct task {
    shard_process& process;
    std::function<void()> work;
  };
  struct event {
    duration time;
    std::uint64_t number;
    std::unique_ptr<task> content;
  };

  // The next event is at the top of the heap.
  [[nodiscard]] static bool is_later(const event& left, const event& right) {
    return left.time == right.time ? left.number > right.number : left.time > right.time;
  }

  [[nodiscard]] const cluster::cluster_state* newest_state() const {
    const cluster::cluster_state* newest = nullptr;
    for (std::size_t at = 0; at < members.size(); ++at) {
      const cluster::cluster_state* const state =
          members.runs(at) && members.may_act(at) ? members.core(at).state() : nullptr;
      if (state != nullptr && (newest == nullptr || state->get().index > newest->get().index)) {
        newest = state;
      }
    }
    return newest;
  }
  [[nodiscard]] shard_process* any_process() {
    std::vector<shard_process*> usable;
    std::ranges::copy_if(running_, std::back_inserter(usable), [&](const shard_process* each) {
      return each != nullptr && each->is_sending && members.may_act(each->machine());
    });
    return usable.empty() ? nullptr : usable[members.pick(usable.size())];
  }
  void end_process(std::size_t at) {
    if (shard_process* const ended = process_at(at)) {
      running_[at] = nullptr;
      ended->kill();
    }
  }

  // membership_world::application
  void started(const member_process& member) override {
    running_.resize(std::max(running_.size(), member.machine() + 1));
    shard_process*& process = running_[member.machine()];
    if (process == nullptr) {
      shard_surroundings& world = *this;
      processes_.push_back(
          std::make_unique<shard_process>(world, processes_.size(), member.machine()));
      process = processes_.back().get();
    }
    process->member_started(member);
  }
  void stepped(const member_process& member, const cluster::membership_output& output) override {
    shard_process* const process = process_at(member.machine());
    if (!compares_leases) {
      members.checks().stopped(member);
    }
    process->stepped(member, output);
    if (output.ended && !output.ended->restart_after) {
      process->leave();
      schedule(now() + duration::seconds(1), *process, [this, process] {
        end_process(process->machine());
        for (shard_process* const each : running_) {
          if (each != nullptr) {
            each->peer_left(*process);
          }
        }
      });
    }
  }
  void killed(std::size_t at) override {
    if (process_at(at) != nullptr) {
      checks.count("the leader is killed during a hand-off",
                   members.leader() == at && is_handing_off());
      end_process(at);
    }
  }
  [[nodiscard]] duration next_event() const override {
    return events_.empty() ? duration::max() : events_.front().time;
  }
  void run_events() override {
    while (!events_.empty() && events_.front().time <= now()) {
      std::ranges::pop_heap(events_, is_later);
      const std::unique_ptr<task> next = std::move(events_.back().content);
      events_.pop_back();
      if (!next->process.has_ended()) {
        run(*next);
      }
    }
  }
  // Events of a paused process wait. One without work checks whether the pause has ended, perhaps
  // earlier than planned.
  void run(task& next) {
    std::vector<std::function<void()>>& delayed = next.process.delayed;
    const bool is_paused = paused_until(next.process.machine()) > now();
    const bool is_check = next.work == nullptr;
    if (is_paused && (is_check || delayed.empty())) {
      schedule(now() + duration::milliseconds(10), next.process, nullptr);
    }
    if (!is_check && (is_paused || !delayed.empty())) {
      delayed.push_back(std::move(next.work));
    } else if (!is_check) {
      next.work();
    } else if (!is_paused) {
      for (const std::function<void()>& each : std::exchange(delayed, {})) {
        each();
      }
    }
  }

  // shard_surroundings
  [[nodiscard]] duration now() const override { return members.now(); }
  void schedule(duration time, shard_process& process, std::function<void()> work) override {
    events_.push_back(
        {time, ++last_event_, std::make_unique<task>(task{process, std::move(work)})});
    std::ranges::push_heap(events_, is_later);
  }
  [[nodiscard]] bool is_connected(std::size_t machine, std::size_t other) const override {
    return members.is_connected(machine, other);
  }
  [[nodiscard]] duration paused_until(std::size_t machine) const override {
    return members.paused_until(machine) - habits.head_start;
  }
  void propose(std::size_t machine, std::uint64_t token, const cluster::change& wanted) override {
    if (members.runs(machine)) {
      members.send_event(machine, cluster::change_requested{token, wanted});
    }
  }
  [[nodiscard]] double random_fraction() override { return members.random_fraction(); }
  void drop(shard_checks::message_id message) override {
    checks.dropped(message);
    if (checks[message].ask == ask_state::open) {
      shard_process& asker = *processes_[checks[message].home];
      schedule(now(), asker, [&asker, message] { asker.end_ask(message, false); });
    }
  }

  std::vector<std::unique_ptr<shard_process>> processes_;  // also those that have ended
  std::vector<shard_process*> running_;                    // by machine
  std::vector<event> events_;                              // a heap
  std::uint64_t last_event_ = 0;

 public:
  membership_world members;
};

}  // namespace support
