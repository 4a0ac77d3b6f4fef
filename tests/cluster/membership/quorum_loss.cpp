#include "cluster/membership/quorum_loss.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace {

using namespace casty::cluster;
using casty::duration;

node_incarnation node(const std::string& address, std::uint64_t incarnation, std::uint64_t log_id) {
  return {address, incarnation, log_id};
}

// The first of three members, which all vote. Their logs are 1, 2 and 3.
struct leaderless {
  cluster_state state = cluster_state({.founders = {{"a", 1, 1}, {"b", 1, 2}, {"c", 1, 3}}});
  quorum_loss loss;
  duration now = duration::seconds(100);

  leaderless() { loss.add_members(state); }
  // Another node joins and is removed.
  void admit_and_remove(const std::string& address, std::uint64_t log_id) {
    const member_id id = state.get().index + 1;
    state.apply(id, {1, id, {admit{{address, 1, log_id}}}});
    loss.add_members(state);
    state.apply(id + 1, {1, id + 1, {remove_members{{id}}}});
  }
  [[nodiscard]] bool is_ready() const { return loss.is_ready(now, {1, 2, 3}); }
  [[nodiscard]] bool may_give_up() const { return loss.may_give_up(now, {1, 2, 3}, state, "a"); }
};

TEST_CASE("cluster/quorum_loss: a majority of new incarnations ends the cluster") {
  leaderless member;
  CHECK(member.loss.node_met(node("b", 2, 4)));
  CHECK_FALSE(member.is_ready());

  member.loss.node_met(node("c", 2, 5));
  CHECK(member.is_ready());
  CHECK(member.may_give_up());
}

TEST_CASE("cluster/quorum_loss: a voter that restarts with its log still counts") {
  leaderless member;
  member.loss.node_met(node("b", 2, 2));
  member.loss.node_met(node("c", 2, 3));
  CHECK_FALSE(member.is_ready());

  member.loss.node_met(node("b", 3, 0));  // a handshake, without the log id
  member.loss.node_met(node("c", 3, 0));
  CHECK_FALSE(member.is_ready());
}

TEST_CASE("cluster/quorum_loss: a voter that gives up, and has a newer log, counts as replaced") {
  leaderless member;
  member.loss.node_met(node("b", 2, 4));
  member.loss.node_heard(member.now, node("c", 1, 3), true, false);
  CHECK_FALSE(member.is_ready());

  member.loss.node_heard(member.now, node("c", 1, 3), true, true);
  CHECK(member.is_ready());
  CHECK(member.may_give_up());
  member.now = member.now + duration::seconds(1);
  CHECK_FALSE(member.is_ready());
}

TEST_CASE("cluster/quorum_loss: waits for members that may still be alive") {
  leaderless member;
  member.state.apply(4, {1, 1, {admit{{"d", 1, 6}}}});
  member.loss.add_members(member.state);
  member.loss.node_met(node("b", 2, 4));
  member.loss.node_met(node("c", 2, 5));
  CHECK(member.is_ready());
  CHECK_FALSE(member.may_give_up());

  member.loss.node_heard(member.now, node("d", 1, 6), true, false);
  CHECK(member.may_give_up());
}

TEST_CASE("cluster/quorum_loss: former members do not count as voters") {
  leaderless member;
  member.loss.node_met(node("b", 2, 4));
  CHECK_FALSE(member.loss.is_ready(member.now, {1, 2, 9}));

  member.loss.joined();
  CHECK(member.loss.is_ready(member.now, {1, 2, 9}));
}

TEST_CASE("cluster/quorum_loss: a member learns from others which voters were replaced") {
  leaderless member;
  member.loss.node_met(node("b", 2, 4));
  CHECK_FALSE(member.loss.is_ready(member.now, {1, 2, 9}));

  member.loss.log_lost(9);
  CHECK(member.loss.is_ready(member.now, {1, 2, 9}));
  CHECK(member.loss.lost_among({1, 2, 9}) == std::vector<std::uint64_t>{2, 9});
}

TEST_CASE("cluster/quorum_loss: remembers the addresses of former members") {
  leaderless member;
  member.admit_and_remove("d", 6);

  CHECK(member.loss.addresses_of({1, 6, 9}) == std::set<std::string>{"a", "d"});
}

TEST_CASE("cluster/quorum_loss: forgets nodes that were no members and no voters for long") {
  leaderless member;
  const std::size_t members = member.loss.known_nodes();
  for (std::uint64_t each = 10; each < 100; ++each) {
    member.admit_and_remove("d" + std::to_string(each), each);
    member.loss.node_met(node("e", each, each));
    member.loss.node_heard(member.now, node("e", each, each), true, false);
    member.loss.log_lost(each);
  }
  member.loss.node_met(node("b", 2, 4));

  member.loss.forget_others(member.state, {1, 2, 3, 99});
  member.loss.forget_others(member.state, {1, 2, 3});
  CHECK(member.loss.addresses_of({99}) == std::set<std::string>{"d99"});  // voted until now
  member.loss.forget_others(member.state, {1, 2, 3});

  CHECK(member.loss.known_nodes() == members);
  CHECK(member.loss.lost_among({1, 2, 3}) == std::vector<std::uint64_t>{2});
}

TEST_CASE("cluster/quorum_loss: recognizes messages of earlier incarnations") {
  leaderless member;

  CHECK(member.loss.node_met(node("b", 2, 4)));
  CHECK_FALSE(member.loss.node_met(node("b", 1, 2)));
}

}  // namespace
