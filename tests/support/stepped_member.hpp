/// @file
/// The membership core of the first of three members, without a log: the test commits its commands.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "cluster/membership/membership.hpp"

namespace support {

class stepped_member {
 public:
  static constexpr std::uint64_t cluster_id = 7;

  explicit stepped_member(casty::cluster::leader_duties duties = {})
      : core_({.self = node(1), .duties = std::move(duties), .stored_cluster_id = cluster_id},
              now_) {}

  [[nodiscard]] static casty::cluster::node_description node(std::uint64_t id) {
    return {.address = "node" + std::to_string(id) + ":1", .incarnation = 1, .log_id = id};
  }
  [[nodiscard]] const casty::cluster::membership& core() const noexcept { return core_; }

  /// Each step takes 100 ms, so a leader decides in each.
  casty::cluster::membership_output step(casty::cluster::membership_event event) {
    now_ = now_ + casty::duration::milliseconds(100);
    core_.step(now_, std::move(event));
    return core_.take_output();
  }
  casty::cluster::membership_output join() {
    const casty::cluster::cluster_state first(
        {.cluster_id = cluster_id, .founders = {node(1), node(2), node(3)}});
    return step(casty::cluster::restored{index_, first.snapshot()});
  }
  casty::cluster::membership_output lead(std::uint64_t term) {
    return step(casty::cluster::log_changed{
        .term = term, .leader = 1, .acts_until = casty::duration::max(), .voters = {1, 2, 3}});
  }
  casty::cluster::membership_output commit(const casty::cluster::proposal& proposed) {
    return step(casty::cluster::committed{++index_, *proposed.command});
  }
  casty::cluster::membership_output receive(std::uint64_t sender,
                                            casty::cluster::message_content content) {
    return step(casty::cluster::membership_message{.from = identity(node(sender)),
                                                   .content = std::move(content)});
  }

 private:
  casty::duration now_ = casty::duration::seconds(1);
  std::uint64_t index_ = 3;
  casty::cluster::membership core_;
};

}  // namespace support
