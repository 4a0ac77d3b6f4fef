/// @file
/// Raft cores with simulated disks, clocks and a network with faults, driven by a seed. Checks the
/// rules of Raft after each step.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "consensus/raft_core.hpp"
#include "support/raft_checks.hpp"
#include "support/raft_disk.hpp"

namespace support {

class raft_world {
 public:
  struct faults {
    double lost = 0;  // of messages
    double repeated = 0;
    duration delay_max = duration::milliseconds(5);
    duration write_max = duration::milliseconds(2);
    bool has_skewed_clocks = false;
    bool has_small_messages = false;  // for the cores that start from now on
    bool is_manual = false;           // messages and writes wait for `deliver` and `finish_write`
  };
  struct flying {
    duration arrives_at;
    consensus::raft_message message;
  };
  /// Receives the output of each step.
  using observer = std::function<void(std::uint64_t id, const consensus::raft_output&)>;

  raft_world(std::uint64_t seed, std::size_t nodes, std::size_t voters)
      : raft_world(seed, nodes, voters, faults()) {}
  raft_world(std::uint64_t seed, std::size_t nodes, std::size_t voters, const faults& chosen)
      : random_(seed), faults_(chosen), checks_(nodes_) {
    consensus::stored_state first;
    first.saved.index = 1;
    for (std::size_t id = 1; id <= nodes; ++id) {
      members_.push_back({.id = id});
      if (id <= voters) {
        first.saved.voters.push_back(id);
      }
    }
    for (std::size_t id = 1; id <= nodes; ++id) {
      add_node(id, id <= voters ? first : consensus::stored_state());
    }
  }
  raft_world(const raft_world&) = delete;
  raft_world& operator=(const raft_world&) = delete;

  void observe(observer chosen) { observer_ = std::move(chosen); }
  void set_faults(const faults& chosen) {
    faults_ = chosen;
    for (auto& [id, each] : nodes_) {
      const duration local = each.local_time(now_);
      each.rate = chosen.has_skewed_clocks ? 0.98 + 0.04 * random_fraction() : 1;
      each.base = local;
      each.base_at = now_;
    }
  }

  // Advances the time by `span`, and processes all events in it.
  void run(duration span) {
    for (const duration end = now_ + span; now_ < end;) {
      now_ = std::min(end, next_event());
      for (auto& [id, each] : nodes_) {
        while (!each.writes.empty() && each.writes.front().done_at <= now_) {
          finish_write(id);
        }
        if (each.core != nullptr && each.local_time(now_) >= each.core->next_deadline()) {
          step(each, consensus::tick{});
        }
      }
      deliver_messages();
    }
    checks_.check_logs();
  }

  void crash(std::uint64_t id) {
    raft_node& crashed = nodes_.at(id);
    checks_.about_to_crash(crashed);
    crashed.stopped_at = now_;
    // Some of the pending writes have reached the disk, in their order.
    for (std::size_t done = random_() % (crashed.writes.size() + 1); done > 0; --done) {
      apply_write(crashed.stored, crashed.writes.front().write);
      crashed.writes.pop_front();
    }
    crashed.writes.clear();
    crashed.waiting.clear();
    crashed.core.reset();
  }
  void restart(std::uint64_t id) {
    ++nodes_.at(id).stored.restarts;
    begin(nodes_.at(id));
  }
  [[nodiscard]] bool runs(std::uint64_t id) const { return nodes_.at(id).core != nullptr; }
  /// Ends the process, and lets the node join again with an empty log. Returns its new number.
  std::uint64_t wipe(std::uint64_t id) {
    if (runs(id)) {
      crash(id);
    }
    const std::uint64_t next = nodes_.rbegin()->first + 1;
    std::erase_if(members_, [&](const auto& each) { return each.id == id; });
    members_.push_back({.id = next});
    add_node(next, {});
    set_members(members_);
    return next;
  }

  // Drops all messages of a member, or those between two members, until `heal`.
  void cut(std::uint64_t id) {
    for (const auto& [other, each] : nodes_) {
      cut(id, other);
    }
  }
  void cut(std::uint64_t id, std::uint64_t other) { cut_.insert(std::minmax(id, other)); }
  void heal() { cut_.clear(); }

  void set_members(const std::vector<consensus::log_member>& members) {
    members_ = members;
    for (auto& [id, each] : nodes_) {
      if (each.core != nullptr) {
        step(each, consensus::members_changed{members_});
      }
    }
  }
  [[nodiscard]] const std::vector<consensus::log_member>& members() const { return members_; }

  // Returns the number of the request.
  std::uint64_t propose(std::uint64_t id, std::string_view command = "command") {
    step(nodes_.at(id), consensus::propose{++last_request_, bytes_of(command)});
    return last_request_;
  }
  void campaign(std::uint64_t id) { step(nodes_.at(id), consensus::campaign{}); }
  void resign(std::uint64_t id) { step(nodes_.at(id), consensus::resign{}); }
  void save_snapshot(std::uint64_t id) {
    raft_node& saving = nodes_.at(id);
    if (saving.applied > 1) {
      checks_.about_to_save(saving);
      step(saving,
           consensus::snapshot_saved{saving.applied, bytes_of(std::to_string(saving.applied))});
    }
  }

  // The messages in transit, oldest first.
  [[nodiscard]] const std::vector<flying>& network() const { return network_; }
  consensus::raft_message take_message(std::size_t position) {
    consensus::raft_message taken = std::move(network_.at(position).message);
    network_.erase(network_.begin() + static_cast<std::ptrdiff_t>(position));
    return taken;
  }
  void deliver(const consensus::raft_message& message) {
    const auto to = nodes_.find(message.to);
    if (to == nodes_.end() || to->second.core == nullptr) {
      return;
    }
    const std::vector<consensus::outgoing_message> replies =
        step(to->second, consensus::message_received{message});
    checks_.delivered(to->second, message, replies, now_);
  }
  // Makes the oldest write durable, and sends the messages that wait for it.
  void finish_write(std::uint64_t id) {
    raft_node& writing = nodes_.at(id);
    const consensus::storage_write done = std::move(writing.writes.front().write);
    writing.writes.pop_front();
    apply_write(writing.stored, done);
    for (consensus::outgoing_message& each : std::exchange(writing.waiting, {})) {
      each.send_after <= done.number ? send(std::move(each.message))
                                     : writing.waiting.push_back(std::move(each));
    }
    step(writing, consensus::write_done{done.number});
  }

  [[nodiscard]] std::optional<consensus::outcome> outcome_of(std::uint64_t request) const {
    const auto found = outcomes_.find(request);
    return found == outcomes_.end() ? std::nullopt : std::optional(found->second);
  }
  [[nodiscard]] bool is_committed(std::uint64_t request) const {
    return checks_.is_committed(request);
  }
  [[nodiscard]] const raft_nodes& nodes() const { return nodes_; }
  [[nodiscard]] const consensus::raft_core& core(std::uint64_t id) const {
    return *nodes_.at(id).core;
  }
  // The leader that may act now; 0 if there is none.
  [[nodiscard]] std::uint64_t acting_leader() const {
    const auto found =
        std::ranges::find_if(nodes_, [&](const auto& each) { return each.second.acts(now_); });
    return found == nodes_.end() ? 0 : found->first;
  }
  [[nodiscard]] raft_checks::sightings seen() const { return checks_.seen(); }
  [[nodiscard]] double random_fraction() {
    return std::uniform_real_distribution<double>()(random_);
  }
  [[nodiscard]] std::uint64_t pick(std::uint64_t below) { return random_() % below; }

 private:
  [[nodiscard]] static consensus::shared_bytes bytes_of(std::string_view text) {
    const auto* begin = reinterpret_cast<const std::byte*>(text.data());
    return std::make_shared<const std::vector<std::byte>>(begin, begin + text.size());
  }
  [[nodiscard]] duration up_to(duration most) {
    return duration::nanoseconds(
        static_cast<std::int64_t>(static_cast<double>(most.count()) * random_fraction()));
  }
  // Most messages are fast, and a few are very late.
  [[nodiscard]] duration arrival() {
    return faults_.is_manual ? duration::max() : now_ + up_to(up_to(up_to(faults_.delay_max)));
  }

  void add_node(std::uint64_t id, consensus::stored_state stored) {
    raft_node& made = nodes_[id];
    made.id = id;
    made.stored = std::move(stored);
    begin(made);
  }
  void begin(raft_node& started) {
    started.applied = 0;
    consensus::raft_settings settings{.self = started.id, .seed = random_()};
    if (faults_.has_small_messages) {
      settings.append_bytes_max = 100;
      settings.in_flight_bytes_max = 300;
      settings.snapshot_piece_bytes = 1;
      settings.kept_entries = 2;
    }
    started.core =
        std::make_unique<consensus::raft_core>(settings, started.local_time(now_), started.stored);
    step(started, consensus::members_changed{members_});
  }

  // Returns the messages of this step.
  std::vector<consensus::outgoing_message> step(raft_node& stepping, consensus::raft_event event) {
    const consensus::log_ids voters = stepping.core->log().voters();  // the voters that commit in
                                                                      // this step
    stepping.core->step(stepping.local_time(now_), std::move(event));
    consensus::raft_output output = stepping.core->take_output();
    if (observer_) {
      observer_(stepping.id, output);
    }
    for (consensus::storage_write& each : output.writes) {
      const duration begins = stepping.writes.empty() ? now_ : stepping.writes.back().done_at;
      stepping.writes.push_back({std::move(each), faults_.is_manual
                                                      ? duration::max()
                                                      : begins + up_to(faults_.write_max)});
    }
    for (const consensus::outgoing_message& each : output.messages) {
      each.send_after == 0 ? send(each.message) : stepping.waiting.push_back(each);
    }
    if (output.restore) {
      stepping.applied = output.restore->index;
    }
    for (const consensus::entry& each : output.committed) {
      checks_.applied(stepping, each, voters);
    }
    for (const consensus::proposal_outcome& each : output.outcomes) {
      if (!outcomes_.emplace(each.request, each.result).second) {
        throw std::runtime_error("a proposal has two outcomes");
      }
    }
    checks_.stepped(stepping, now_);
    return std::move(output.messages);
  }

  void send(const consensus::raft_message& message) {
    checks_.sent(message);
    if (cut_.contains(std::minmax(message.from, message.to)) || random_fraction() < faults_.lost) {
      return;
    }
    if (random_fraction() < faults_.repeated) {
      network_.push_back({arrival(), message});
    }
    network_.push_back({arrival(), message});
  }

  void deliver_messages() {
    std::vector<flying> arrived;
    std::erase_if(network_, [&](flying& each) {
      const bool is_due = each.arrives_at <= now_;
      if (is_due) {
        arrived.push_back(std::move(each));
      }
      return is_due;
    });
    for (const flying& each : arrived) {
      deliver(each.message);
    }
  }

  [[nodiscard]] duration next_event() const {
    duration next = now_ + duration::milliseconds(1);  // clocks run at different rates: check
                                                       // timers often
    for (const flying& each : network_) {
      next = std::min(next, each.arrives_at);
    }
    for (const auto& [id, each] : nodes_) {
      if (!each.writes.empty()) {
        next = std::min(next, each.writes.front().done_at);
      }
    }
    return std::max(next, now_);
  }

  std::mt19937_64 random_;
  duration now_ = duration::seconds(100);
  faults faults_;
  observer observer_;
  raft_nodes nodes_;
  raft_checks checks_;
  std::vector<consensus::log_member> members_;
  std::vector<flying> network_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> cut_;
  std::map<std::uint64_t, consensus::outcome> outcomes_;
  std::uint64_t last_request_ = 0;
};

}  // namespace support
