#include "cluster/membership/leader_duty.hpp"

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "support/stepped_member.hpp"

namespace {

using namespace casty::cluster;
using casty::duration;
using support::stepped_member;

struct ScriptedDuty final : leader_duty {
  [[nodiscard]] bool is_used(const cluster_state& /*state*/) const override { return is_active; }
  [[nodiscard]] bool may_leave(const cluster_state& /*state*/, member_id /*self*/) const override {
    return lets_leave;
  }
  void begin_term() override { ++terms; }
  [[nodiscard]] std::vector<change> decide(duration /*now*/, const cluster_state& /*state*/,
                                           const lease_check& /*has_lease_ended*/) override {
    ++decisions;
    return changes;
  }
  [[nodiscard]] std::vector<addressed_message> take_messages(
      duration /*now*/, const cluster_state& /*state*/) override {
    return std::exchange(messages, {});
  }
  [[nodiscard]] duration next_deadline(duration /*now*/) const noexcept override {
    return duration::max();
  }

  bool is_active = true;
  bool lets_leave = true;
  std::vector<change> changes;
  std::vector<addressed_message> messages;
  int terms = 0;
  int decisions = 0;
};

template <class Content>
std::vector<membership_message> sent(membership_output output) {
  std::erase_if(output.messages, [](const membership_message& each) {
    return !std::holds_alternative<Content>(each.content);
  });
  return output.messages;
}

TEST_CASE("cluster/leader_duty: only the leader decides, and only for a feature in use") {
  const auto used = std::make_shared<ScriptedDuty>();
  const auto unused = std::make_shared<ScriptedDuty>();
  unused->is_active = false;
  stepped_member member({unused, used});
  member.join();
  CHECK(used->decisions == 0);

  member.lead(1);
  member.lead(2);

  CHECK(used->terms == 2);
  CHECK(used->decisions == 2);
  CHECK(unused->decisions == 0);
}

TEST_CASE("cluster/leader_duty: an open decision holds back its own duty, and no other") {
  const auto busy = std::make_shared<ScriptedDuty>();
  const auto idle = std::make_shared<ScriptedDuty>();
  busy->changes = {withdraw{"phase"}};
  stepped_member member({busy, idle});
  member.join();
  const proposal proposed = member.lead(5).proposals.at(0);
  CHECK(proposed.term == 5);

  member.step(tick{});
  CHECK(busy->decisions == 1);
  CHECK(idle->decisions == 2);

  member.commit(proposed);
  CHECK(busy->decisions == 2);
}

TEST_CASE("cluster/leader_duty: a message reaches another member, or the services of the leader") {
  const auto duty = std::make_shared<ScriptedDuty>();
  duty->messages = {{1, move_request{.moves = {{.type = "own"}}}},
                    {2, move_request{.moves = {{.type = "other"}}}}};
  stepped_member member({duty});
  member.join();

  const membership_output output = member.lead(1);

  REQUIRE(output.service_messages.size() == 1);
  CHECK(std::get<move_request>(output.service_messages[0]).moves.at(0).type == "own");
  const std::vector<membership_message> requests = sent<move_request>(output);
  REQUIRE(requests.size() == 1);
  CHECK(requests[0].to == "node2:1");
  CHECK(std::get<move_request>(requests[0].content).cluster_id == stepped_member::cluster_id);
}

TEST_CASE("cluster/leader_duty: services receive only the messages of members of their cluster") {
  stepped_member member;
  member.join();
  const move_request request{.cluster_id = stepped_member::cluster_id};

  CHECK(member.receive(2, request).service_messages.size() == 1);
  CHECK(member.receive(4, request).service_messages.empty());
  CHECK(member.receive(2, move_request{.cluster_id = 8}).service_messages.empty());
}

TEST_CASE("cluster/leader_duty: a leaving member stops when all duties let it leave") {
  const auto slow = std::make_shared<ScriptedDuty>();
  slow->lets_leave = false;
  stepped_member member({std::make_shared<ScriptedDuty>(), slow});
  member.join();
  member.step(log_changed{.term = 1, .leader = 2, .voters = {1, 2, 3}});
  member.commit(member.step(leave_requested{}).proposals.at(0));
  const auto reports_stop = [&] {
    bool has_stopped = false;
    for (int steps = 0; steps < 15; ++steps) {
      const lease_confirmation confirmed{.applied_by_all = 100};
      for (const auto& each : sent<lease_renewal>(member.receive(2, confirmed))) {
        has_stopped = has_stopped || std::get<lease_renewal>(each.content).has_stopped;
      }
    }
    return has_stopped;
  };
  CHECK(!reports_stop());

  slow->lets_leave = true;

  CHECK(reports_stop());
}

}  // namespace
