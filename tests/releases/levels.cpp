#include "cluster/membership/levels.hpp"

#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "cluster/membership/membership.hpp"
#include "cluster/node/node_options.hpp"

namespace {

using namespace casty::cluster;
using casty::duration;
using addresses = std::vector<std::string>;

struct change_without_level {};
static_assert(std::is_invocable_v<change_levels, const admit&>);
static_assert(!std::is_invocable_v<change_levels, const change_without_level&>);

node_description node(member_id id) {
  return {.address = "node" + std::to_string(id) + ":1", .incarnation = 1, .log_id = id};
}

cluster_state three_members() {
  return cluster_state(first_state{.cluster_id = 7, .founders = {node(1), node(2), node(3)}});
}

gossip_records level_record(member_id writer, const std::string& value) {
  return {.writer = writer, .version = 1, .records = {{"casty\nlevel", {1, value}}}};
}

// Acts as if a later release had introduced `Change`.
template <class Change>
protocol_level five_for(const change& proposed) {
  return std::holds_alternative<Change>(proposed) ? 5 : 4;
}

// The core of the first of three members.
class first_member {
 public:
  explicit first_member(membership_settings settings) : core_(stored(std::move(settings)), now_) {
    step(restored{3, three_members().snapshot()});
  }

  void step(membership_event event, duration pause = duration::milliseconds(1)) {
    now_ = now_ + pause;
    core_.step(now_, std::move(event));
    membership_output output = core_.take_output();
    for (const proposal& each : output.proposals) {
      proposed.push_back(decode_command(*each.command).changes.at(0));
    }
    for (const missing_level& each : output.missing_levels) {
      reported.push_back(each.addresses);
    }
    sent = std::move(output.messages);
  }
  void receive(member_id sender, message_content content) {
    step(membership_message{.from = identity(node(sender)), .content = std::move(content)});
  }
  void lead() {
    step(log_changed{.term = 1, .leader = 1, .acts_until = duration::max(), .voters = {1, 2, 3}});
  }

  std::vector<change> proposed;
  std::vector<addresses> reported;
  std::vector<membership_message> sent;  // in the last step

 private:
  static membership_settings stored(membership_settings settings) {
    settings.self = node(1);
    settings.stored_cluster_id = 7;
    return settings;
  }

  duration now_ = duration::seconds(1);
  membership core_;
};

TEST_CASE("cluster/levels: a member publishes its newest version of the node protocol") {
  first_member member({});

  member.receive(2, gossip_versions{});

  REQUIRE(member.sent.size() == 1);
  const auto& published = std::get<gossip_records>(member.sent[0].content);
  CHECK(published.writer == 1);
  CHECK(published.records.at("casty\nlevel").value ==
        std::to_string(casty::cluster::current_level));
}

TEST_CASE("cluster/levels: a member without a valid record has level 4") {
  for (const char* const value : {"", "five", "-5", "3", "65541"}) {
    CAPTURE(value);
    gossip records;
    records.set_members(1, {1, 2, 3});

    records.receive(level_record(2, value));

    CHECK(level_of_member(records, 2) == 4);
    CHECK(level_of_member(records, 3) == 4);
  }
}

TEST_CASE("cluster/levels: the members below a level are named") {
  const cluster_state state = three_members();
  gossip records;
  records.set_members(1, {1, 2, 3});

  records.write(level_key, "6");
  records.receive(level_record(3, "5 and text of a later release"));

  CHECK(members_below(4, state, records).empty());
  CHECK(members_below(5, state, records) == addresses{"node2:1"});
  CHECK(members_below(6, state, records) == addresses{"node2:1", "node3:1"});
}

TEST_CASE("cluster/levels: a change of level 4 does not wait for any record") {
  first_member member({});

  member.step(change_requested{1, arrive{"start", 3}});

  CHECK(member.proposed.size() == 1);
  CHECK(member.reported.empty());
}

TEST_CASE("cluster/levels: a change waits until all members have its level, and others pass it") {
  first_member member({.level = 5, .level_of = five_for<arrive>});

  member.step(change_requested{1, arrive{"start", 3}});
  member.step(change_requested{2, withdraw{"other"}});
  member.receive(3, level_record(3, "5"));
  REQUIRE(member.proposed.size() == 1);
  member.receive(2, level_record(2, "6"));
  member.step(tick{});

  REQUIRE(member.proposed.size() == 2);
  CHECK(std::holds_alternative<withdraw>(member.proposed[0]));
  CHECK(std::holds_alternative<arrive>(member.proposed[1]));
  CHECK(member.reported == std::vector<addresses>{{"node2:1", "node3:1"}, {"node2:1"}});
}

TEST_CASE("cluster/levels: a change is proposed when the last member below its level is removed") {
  first_member member({.level = 5, .level_of = five_for<arrive>});
  member.receive(2, level_record(2, "5"));
  member.step(change_requested{1, arrive{"start", 2}});
  REQUIRE(member.proposed.empty());

  member.step(committed{4, encode(command{2, 1, {remove_members{{3}}}})});

  CHECK(member.proposed.size() == 1);
}

TEST_CASE("cluster/levels: a decision of the leader waits until all members have its level") {
  first_member member({.level = 5, .level_of = five_for<set_reachable>});
  member.lead();
  const auto wait_in_silence = [&] {
    for (int steps = 0; steps < 100; ++steps) {
      member.step(tick{}, duration::milliseconds(100));
    }
  };

  wait_in_silence();
  CHECK(member.proposed.empty());
  member.receive(2, level_record(2, "5"));
  member.receive(3, level_record(3, "5"));
  wait_in_silence();

  REQUIRE(member.proposed.size() == 1);
  CHECK(std::holds_alternative<set_reachable>(member.proposed[0]));
}

TEST_CASE("cluster/levels: a member publishes its level_max behind its true level") {
  first_member member({.level_max = 7});

  member.receive(2, gossip_versions{});

  REQUIRE(member.sent.size() == 1);
  const auto& record = std::get<gossip_records>(member.sent[0].content).records.at("casty\nlevel");
  CHECK(record.value == "10 max 7");
  CHECK(level_in_record(&record.value.value()) == 10);
}

TEST_CASE("cluster/levels: the level rises only after the last level_max below it has gone") {
  first_member member({});
  member.receive(2, level_record(2, "8 max 7"));
  member.receive(3, level_record(3, "8 max 8"));

  member.step(change_requested{1, require_level{8}});
  member.step(change_requested{2, require_level{7}});
  REQUIRE(member.proposed.size() == 1);
  member.step(committed{4, encode(command{3, 1, {remove_members{{2}}}})});

  REQUIRE(member.proposed.size() == 2);
  CHECK(std::get<require_level>(member.proposed[0]).level == 7);
  CHECK(std::get<require_level>(member.proposed[1]).level == 8);
  CHECK(member.reported == std::vector<addresses>{{"node2:1"}});
}

TEST_CASE("cluster/levels: a level_max below the required level holds only the later levels") {
  cluster_state state = three_members();
  gossip records;
  records.set_members(1, {1, 2, 3});
  records.write(level_key, "8 max 6");
  records.receive(level_record(2, "8"));
  records.receive(level_record(3, "8"));
  REQUIRE(members_below(7, state, records) == addresses{"node1:1"});

  (void)state.apply(4, command{2, 1, {require_level{7}}});

  CHECK(members_below(7, state, records).empty());
  CHECK(members_below(8, state, records) == addresses{"node1:1"});
}

TEST_CASE("cluster/levels: an obstacle names the update or the key") {
  CHECK(published_level{7}.obstacle(8, "a:1") == "casty 0.5 on all members; update a:1");
  CHECK(published_level{8}.obstacle(9, "a:1") == "casty 0.6 on all members; update a:1");
  CHECK(published_level{9}.obstacle(10, "a:1") == "casty 0.7 on all members; update a:1");
  CHECK(published_level{8, 7}.obstacle(8, "a:1") ==
        "level 8, but level_max is 7 on a:1; raise or remove it on all members");
}

TEST_CASE("cluster/levels: level_max takes the levels from 6 to the current one") {
  for (std::uint32_t level = 5; level <= current_level + 1U; ++level) {
    CAPTURE(level);
    const std::string text = "[cluster]\nlevel_max = " + std::to_string(level);
    const casty::cluster_options options{.level_max = level};
    if (level >= 6 && level <= current_level) {
      CHECK(casty::cluster_options_of(casty::parse_config(text)).level_max == level);
      CHECK_NOTHROW(check_options(options));
    } else {
      CHECK_THROWS_AS((void)casty::parse_config(text), casty::config_error);
      CHECK_THROWS_WITH(check_options(options), doctest::Contains("level_max is"));
    }
  }
}

}  // namespace
