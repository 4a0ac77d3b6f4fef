// The admission of nodes into a cluster whose state needs a level.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/membership/levels.hpp"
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
  membership_output replicate() {
    agree(use_shards{"accounts", {4, "Account"}});
    return agree(open_store{"accounts", 102});
  }
  // One attempt of node 4. An earlier release does not reply to the question for its level.
  void attempt(protocol_level level) {
    membership applicant({.self = node(4), .seed_nodes = {"node1:1"}, .level = level}, duration());
    for (membership_message& each : receive(4, join_request{identity(node(4))}).messages) {
      const bool asks_level = std::holds_alternative<gossip_versions>(each.content);
      questions += asks_level ? 1 : 0;
      if (each.to == "node4:1" && (!asks_level || level >= 6)) {
        applicant.step(duration(), std::move(each));
      }
    }
    for (const membership_message& each : applicant.take_output().messages) {
      const membership_output output = step(decode_message(encode(each)));
      for (const proposal& proposed : output.proposals) {
        const command decoded = decode_command(*proposed.command);
        has_admitted = has_admitted || std::holds_alternative<admit>(decoded.changes.at(0));
      }
      missing.insert(missing.end(), output.missing_levels.begin(), output.missing_levels.end());
    }
  }

  std::uint64_t requests = 0;
  int questions = 0;
  bool has_admitted = false;
  std::vector<missing_level> missing;
};

TEST_CASE("cluster/membership/levels: without a replicated type, no node is asked for its level") {
  Leader leader;

  leader.attempt(first_level);

  CHECK(leader.has_admitted);
  CHECK(leader.questions == 0);
}

TEST_CASE("cluster/membership/levels: with a replicated type, an earlier release is not admitted") {
  Leader leader;
  leader.replicate();

  for (int attempts = 0; attempts < 6; ++attempts) {
    leader.attempt(5);
  }

  CHECK(!leader.has_admitted);
  REQUIRE(leader.missing.size() == 1);
  CHECK(leader.missing[0].is_admission);
  CHECK(leader.missing[0].addresses.at(0) == "node4:1");
}

TEST_CASE("cluster/membership/levels: with a replicated type, this release is admitted at once") {
  Leader leader;
  leader.replicate();

  leader.attempt(current_level);

  CHECK(leader.has_admitted);
}

TEST_CASE("cluster/membership/levels: with a replicated type, its changes wait for no record") {
  Leader leader;
  CHECK(leader.step(change_requested{1, close_store{"accounts"}}).proposals.empty());

  CHECK(leader.replicate().proposals.size() == 1);
}

TEST_CASE("cluster/membership/levels: a snapshot hides newer changes when replication ends") {
  Leader leader;
  CHECK(!leader.replicate().saved.has_value());
  CHECK(!leader.agree(close_store{"accounts"}).saved.has_value());

  CHECK(leader.agree(recover_shards{"accounts"}).saved.has_value());
}

TEST_CASE("cluster/membership/levels: other changes get a snapshot after 10,000 commands") {
  Leader leader;
  std::vector<int> saved_after;

  for (int commands = 1; commands <= 20'000; ++commands) {
    if (leader.agree(use_shards{"accounts", {4, "Account"}}).saved) {
      saved_after.push_back(commands);
    }
  }

  REQUIRE(saved_after.size() == 2);
  CHECK(saved_after[1] - saved_after[0] == 10'000);
}

TEST_CASE("cluster/membership/levels: after the first client, release 0.3 is not admitted") {
  Leader leader;
  const admit_client first{{"a.client:0", 1}};
  CHECK(change_levels()(first) == 7);
  leader.agree(first);

  leader.attempt(6);
  CHECK(!leader.has_admitted);
  leader.attempt(current_level);
  CHECK(leader.has_admitted);
}

}  // namespace
