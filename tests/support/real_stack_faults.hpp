/// @file
/// Carries out the faults of a run of the real stack.
#pragma once

#include <cstdint>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "support/real_stack_checks.hpp"
#include "support/real_stack_plan.hpp"
#include "support/simulated_members.hpp"

namespace support::real_stack {

/// Each fault has ended when `cause` returns, but the cluster may not have recovered yet. Only
/// wrong wall clocks remain.
class troublemaker {
 public:
  troublemaker(simulation::cluster& c, history& seen) : c_(c), seen_(seen) {}

  void cause(trouble kind) {
    switch (kind) {
      case trouble::crash:
        return crash(some_nodes(1), up_to(7000));
      case trouble::quick_restart:
        return restart_quickly();
      case trouble::crash_of_majority:
        return crash(some_nodes(c_.size() / 2 + 1), up_to(7000));
      case trouble::restart_of_all:
        return restart_all();
      case trouble::planned_leave:
        return leave();
      case trouble::pause:
        return pause();
      case trouble::partition:
        return partition();
      case trouble::total_partition:
        return isolate_all();
      case trouble::wrong_wall_clock:
        return set_wall_clocks();
      case trouble::database_trouble:
        return disturb_database();
      case trouble::burst:
        return send_bursts();
      case trouble::store_trouble:
        return disturb_store();
    }
  }

  [[nodiscard]] duration up_to(std::uint64_t milliseconds) const {
    return duration::milliseconds(static_cast<std::int64_t>(c_.below(milliseconds) + 1));
  }

 private:
  [[nodiscard]] std::vector<unsigned> some_nodes(unsigned count) const {
    std::vector<unsigned> nodes(c_.size());
    std::iota(nodes.begin(), nodes.end(), 0U);
    for (unsigned at = 0; at < count; ++at) {
      std::swap(nodes[at], nodes[at + c_.below(c_.size() - at)]);
    }
    nodes.resize(count);
    return nodes;
  }

  void start(const std::vector<unsigned>& nodes) {
    for (const unsigned each : nodes) {
      c_[each].start();
      c_.run_for(up_to(50));
    }
  }

  void crash(const std::vector<unsigned>& nodes, duration downtime) {
    for (const unsigned each : nodes) {
      c_.below(2) == 0 ? c_[each].kill() : c_[each].cut_power();
    }
    c_.run_for(downtime);
    start(nodes);
  }

  // The others still address the former member when the new process is there.
  void restart_quickly() {
    crash(some_nodes(1), up_to(20));
    c_.run_for(duration::seconds(2) + up_to(4000));
  }

  void restart_all() {
    const std::vector<unsigned> nodes = some_nodes(c_.size());
    if (c_.below(2) == 0) {
      crash(nodes, up_to(2000));
      return;
    }
    for (const unsigned each : nodes) {
      c_[each].stop();
    }
    start(nodes);
  }

  // A node leaves a healthy cluster while the children of its entities work, and joins again.
  void leave() {
    expect_recovery(c_, seen_);
    const auto is_one_cluster = [this] { return is_whole(c_); };
    c_.check("one cluster", poll_until(c_, is_one_cluster, c_.now() + duration::seconds(10)));
    c_.run_for(duration::seconds(1));
    const std::vector<unsigned> nodes = some_nodes(2);
    std::vector<casty::future<std::uint64_t>> orders;
    for (unsigned each = 0; each < 2 * shop_count; ++each) {
      const auto target = seen_.refs.at(nodes[1]).shops[std::to_string(each % shop_count)];
      orders.push_back(c_[nodes[1]].system().ask<Ping>(target));
    }
    seen_.is_calm = true;
    seen_.leaving_node = nodes[0];

    c_[nodes[0]].stop();

    for (auto& each : orders) {
      c_.check("no ask of an entity with a child fails in a planned leave",
               static_cast<bool>(std::move(each).wait()));
    }
    c_.run_for(duration::milliseconds(500));
    c_[nodes[0]].start();
    c_.run_for(duration::seconds(1));
    seen_.is_calm = false;
    const auto have_ended = [this] { return seen_.open_calm_asks == 0; };
    c_.check("each ask ends", poll_until(c_, have_ended, c_.now() + duration::seconds(16)));
    c_.check("no ask of an event-sourced entity fails in a planned leave",
             seen_.calm_failures == 0);
    ++seen_.leaves;
  }

  void pause() {
    const unsigned node = some_nodes(1).front();
    c_[node].pause();
    c_.run_for(up_to(9000));
    c_[node].resume();
  }

  void partition() {
    const duration length = up_to(9000);
    const auto side = static_cast<unsigned>(1 + c_.below(c_.size() / 2));
    c_.inject(
        {.kind = simulation::fault_kind::partition, .lasts = length, .nodes = some_nodes(side)});
    c_.run_for(length);
  }

  // For longer than `unreachable_timeout`, so all refs to remote actors end.
  void isolate_all() {
    const duration length = duration::seconds(13) + up_to(3000);
    for (unsigned each = 0; each < c_.size(); ++each) {
      c_.inject({.kind = simulation::fault_kind::partition, .lasts = length, .nodes = {each}});
    }
    c_.run_for(length);
  }

  // Up to a day in either direction.
  void set_wall_clocks() {
    const duration day = duration::seconds(86'400);
    for (unsigned each = 0; each < c_.size(); ++each) {
      c_[each].set_wall_clock_error(up_to(std::uint64_t{2} * 86'400'000) - day);
    }
  }

  void disturb_database() {
    using simulation::database_state;
    c_.set_database(c_.below(2) == 0 ? database_state::slow : database_state::down);
    c_.run_for(up_to(3000));
    c_.set_database(database_state::good);
  }

  void disturb_store() {
    using simulation::database_state;
    c_.set_log_store(c_.below(2) == 0 ? database_state::slow : database_state::down);
    c_.run_for(up_to(9000));
    c_.set_log_store(database_state::good);
  }

  // More messages at once than a bounded mailbox takes.
  void send_bursts() {
    for (const unsigned node : some_nodes(2)) {
      const entities& refs = seen_.refs.at(node);
      for (unsigned each = 0; each < 200; ++each) {
        refs.shops[std::to_string(each % shop_count)].tell(Tick{});
        refs.devices[std::to_string(each % 4)].tell(Tick{});
      }
      c_.run_for(up_to(20));
    }
  }

  simulation::cluster& c_;
  history& seen_;
};

}  // namespace support::real_stack
