#include "cluster/membership/leader_decisions.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace {

using namespace casty::cluster;
using casty::duration;
using ids = std::vector<member_id>;

duration ms(std::int64_t count) { return duration::milliseconds(count); }

first_state five_founders() {
  first_state first;
  for (std::uint64_t id = 1; id <= 5; ++id) {
    first.founders.push_back({.address = std::to_string(id), .incarnation = 1, .log_id = id});
  }
  return first;
}

// Member 1 leads five members from second 100 on. The others renew every 0.75 s, unless they are
// cut off.
struct leading {
  duration now = duration::seconds(100);
  cluster_state state = cluster_state(five_founders());
  leader_decisions decisions{cluster_timing(), 1, now};
  std::set<member_id> cut_off = {};
  ids silent = {};  // as all members report
  std::vector<std::uint64_t> voters = {1, 2, 3, 4, 5};
  std::uint64_t index = 5;
  duration renews_at = now;

  void renew(const ids& members) {
    for (const member_id id : members) {
      if (!cut_off.contains(id)) {
        static_cast<void>(decisions.renew(now, id, {.applied = index, .silent = silent}));
      }
    }
  }
  // Applies what is decided, until there is a decision of type `Change`.
  template <class Change>
  [[nodiscard]] bool runs_until(duration time) {
    while (now < time) {
      now = now + ms(10);
      if (now >= renews_at) {
        renews_at = now + ms(750);
        renew({1, 2, 3, 4, 5});
      }
      const std::vector<change> changes = decisions.decide(now, state, voters);
      if (!changes.empty()) {
        ++index;
        state.apply(index, {1, index, changes});
        decisions.settle();
      }
      if (std::ranges::any_of(
              changes, [](const change& each) { return std::holds_alternative<Change>(each); })) {
        return true;
      }
    }
    return false;
  }
};

TEST_CASE("cluster/leader_decisions: healthy members are left alone") {
  leading leader;

  CHECK_FALSE(leader.runs_until<set_reachable>(duration::seconds(160)));
  CHECK(leader.state.members().size() == 5);
}

TEST_CASE("cluster/leader_decisions: a member is unreachable when all its watchers report it") {
  leading leader;
  REQUIRE_FALSE(leader.runs_until<set_reachable>(duration::seconds(110)));
  const auto report_without = [&](member_id doubting) {
    for (const member_id id : ids{1, 2, 4, 5}) {
      const ids silent = id == doubting ? ids{} : ids{3};
      static_cast<void>(leader.decisions.renew(leader.now, id, {.silent = silent}));
    }
  };

  report_without(4);
  CHECK(leader.decisions.decide(leader.now, leader.state, leader.voters).empty());
  report_without(0);
  const auto changes = leader.decisions.decide(leader.now, leader.state, leader.voters);
  REQUIRE(changes.size() == 1);
  CHECK(std::get<set_reachable>(changes[0]).member == 3);
}

TEST_CASE("cluster/leader_decisions: a watcher that the leader cannot reach does not count") {
  leading leader;
  leader.cut_off = {3, 4};
  leader.silent = {3};

  CHECK(leader.runs_until<set_reachable>(ms(101'600)));
  CHECK_FALSE(leader.state.find(3)->is_reachable);
}

TEST_CASE(
    "cluster/leader_decisions: unreachable members are removed when their leases have ended") {
  leading leader;
  REQUIRE_FALSE(leader.runs_until<set_reachable>(duration::seconds(110)));
  leader.cut_off = {3};
  leader.silent = {3};
  const duration last_renewal = leader.renews_at - ms(750);

  REQUIRE(leader.runs_until<remove_members>(duration::seconds(120)));

  CHECK(leader.now >= last_renewal + ms(3123));
  CHECK(leader.now <= last_renewal + ms(3143));
  CHECK(leader.state.member_ids() == ids{1, 2, 4, 5});
}

TEST_CASE(
    "cluster/leader_decisions: a new leader waits for leases that its predecessor confirmed") {
  leading leader;
  leader.cut_off = {3};
  leader.silent = {3};

  REQUIRE(leader.runs_until<remove_members>(duration::seconds(110)));

  CHECK(leader.now >= ms(103'123));
}

TEST_CASE("cluster/leader_decisions: no renewal is confirmed once a removal is proposed") {
  leading leader;
  leader.cut_off = {3};
  leader.state.apply(6, {1, 6, {set_reachable{3, false}}});
  leader.silent = {3};
  std::vector<change> changes;
  while (changes.empty()) {
    leader.now = leader.now + ms(100);
    leader.renew({1, 2, 4, 5});
    changes = leader.decisions.decide(leader.now, leader.state, leader.voters);
  }
  REQUIRE(std::get<remove_members>(changes[0]).members == ids{3});

  CHECK_FALSE(leader.decisions.renew(leader.now, 3, {}));
  leader.decisions.settle();  // refused
  CHECK(leader.decisions.renew(leader.now, 3, {}));
}

TEST_CASE("cluster/leader_decisions: a member that returns is reachable again") {
  leading leader;
  leader.silent = {3};
  REQUIRE(leader.runs_until<set_reachable>(duration::seconds(102)));
  leader.silent = {};

  CHECK(leader.runs_until<set_reachable>(duration::seconds(104)));
  CHECK(leader.state.find(3)->is_reachable);
}

TEST_CASE("cluster/leader_decisions: a leader that is marked unreachable corrects this first") {
  leading leader;
  leader.state.apply(6, {2, 1, {set_reachable{1, false}}});

  const auto changes = leader.decisions.decide(leader.now, leader.state, leader.voters);

  REQUIRE(changes.size() == 1);
  CHECK(std::get<set_reachable>(changes[0]).member == 1);
  CHECK(std::get<set_reachable>(changes[0]).is_reachable);
}

TEST_CASE("cluster/leader_decisions: a member without renewals for 10 s is removed") {
  leading leader;
  leader.cut_off = {3};

  REQUIRE(leader.runs_until<remove_members>(duration::seconds(120)));

  CHECK(leader.now >= duration::seconds(110));
  CHECK(leader.now <= duration::seconds(112));
}

TEST_CASE("cluster/leader_decisions: a member that has left is removed when its vote has moved") {
  leading leader;
  leader.renew({2, 3, 4, 5});
  CHECK(leader.decisions.renew(leader.now, 3, {.has_stopped = true}));
  CHECK(leader.decisions.has_lease_ended(leader.now, 3));
  CHECK(leader.decisions.decide(leader.now, leader.state, leader.voters).empty());
  leader.voters = {1, 2, 4};

  const auto changes = leader.decisions.decide(leader.now, leader.state, leader.voters);

  REQUIRE(changes.size() == 1);
  CHECK(std::get<remove_members>(changes[0]).members == ids{3});
}

TEST_CASE("cluster/leader_decisions: knows what all members have applied") {
  leading leader;
  leader.renew({1, 2, 3, 4});
  CHECK(leader.decisions.applied_by_all(leader.state) == 0);

  leader.renew({5});
  CHECK(leader.decisions.applied_by_all(leader.state) == 5);
}

}  // namespace
