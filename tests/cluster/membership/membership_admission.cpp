// The admission of nodes, and the first steps of a member.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/membership/membership.hpp"
#include "support/stepped_member.hpp"

namespace {

using namespace casty::cluster;
using casty::duration;
using support::stepped_member;

struct Leader : stepped_member {
  Leader() {
    join();
    lead(1);
  }
  membership_output agree(change agreed) {
    const std::vector<std::byte> bytes = encode(command{2, ++requests, {std::move(agreed)}});
    return commit({.command = std::make_shared<const std::vector<std::byte>>(bytes)});
  }

  std::uint64_t requests = 0;
};

membership fourth_node() {
  return {{.self = stepped_member::node(4), .seed_nodes = {"node1:1"}}, duration()};
}

template <class Content>
std::vector<Content> contents_for(const char* address, const membership_output& output) {
  std::vector<Content> found;
  for (const membership_message& each : output.messages) {
    const auto* const content = std::get_if<Content>(&each.content);
    if (content != nullptr && each.to == address) {
      found.push_back(*content);
    }
  }
  return found;
}

TEST_CASE("cluster/membership: the leader admits a node after one check, in any state") {
  Leader leader;
  SUBCASE("a new cluster") {}
  SUBCASE("with a replicated type") {
    leader.agree(use_shards{"accounts", {4, "Account"}});
    leader.agree(open_store{"accounts", 102});
  }
  SUBCASE("with a client") { leader.agree(admit_client{{"a.client:0", 1}}); }
  SUBCASE("with a required level") { leader.agree(require_level{8}); }
  membership applicant = fourth_node();

  const membership_output asked = leader.receive(4, join_request{identity(Leader::node(4))});
  applicant.step(duration(),
                 membership_message{.from = identity(Leader::node(1)),
                                    .content = contents_for<join_check>("node4:1", asked).at(0)});
  const membership_output admitted =
      leader.receive(4, contents_for<join_reply>("node1:1", applicant.take_output()).at(0));

  CHECK(contents_for<gossip_versions>("node4:1", asked).empty());
  REQUIRE(admitted.proposals.size() == 1);
  const command proposed = decode_command(*admitted.proposals[0].command);
  CHECK(std::get<admit>(proposed.changes.at(0)).node == Leader::node(4));
}

TEST_CASE("cluster/membership: a joining node tells a leader of release 0.7 the level 10") {
  membership applicant = fourth_node();

  applicant.step(duration(), membership_message{.from = identity(stepped_member::node(1)),
                                                .content = gossip_versions{}});

  const auto replies = contents_for<gossip_records>("node1:1", applicant.take_output());
  REQUIRE(replies.size() == 1);
  CHECK(replies[0].writer == 0);
  CHECK(replies[0].records.at("casty\nlevel").value == "10");
}

TEST_CASE("cluster/membership: the first record of a member has a constant key and value") {
  stepped_member member;
  member.step(record_written{"a", "x"});
  member.join();

  const auto replies =
      contents_for<gossip_records>("node2:1", member.receive(2, gossip_versions{}));

  REQUIRE(replies.size() == 1);
  CHECK(replies[0].writer == 1);
  CHECK(replies[0].records.at("casty\nlevel") == gossip_record{.version = 1, .value = "10"});
}

TEST_CASE("cluster/membership: a change is proposed before the records of other members arrive") {
  Leader leader;

  CHECK(leader.step(change_requested{1, close_store{"accounts"}}).proposals.size() == 1);
}

TEST_CASE("cluster/membership: the state is saved after each 10,000 commands, of any kind") {
  Leader leader;
  std::vector<int> saved_after;

  for (int commands = 1; commands <= 20'000; ++commands) {
    const change next = commands % 2 == 0 ? change(use_shards{"accounts", {4, "Account"}})
                                          : change(raise_epochs{"accounts"});
    if (leader.agree(next).saved) {
      saved_after.push_back(commands);
    }
  }

  CHECK(saved_after == std::vector{10'000, 20'000});
}

}  // namespace
