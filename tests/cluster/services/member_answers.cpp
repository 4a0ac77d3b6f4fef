#include "cluster/services/member_answers.hpp"

#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/membership/gossip.hpp"
#include "cluster/membership/record_text.hpp"
#include "simulation/transport.hpp"
#include "support/copied_state.hpp"
#include "support/recording_service_host.hpp"

namespace {

using casty::cluster::member_answers;
using address_list = std::vector<std::string>;

struct answering_member {
  answering_member(const support::copied_state& cluster, casty::cluster::member_id self) {
    host.agreed = &cluster.state();
    host.member = self;
  }
  void hears(casty::cluster::member_id writer, const std::string& record) {
    const std::string presence = casty::cluster::presence_value;
    answers.record_changed(writer, "casty\nanswers", &record);
    answers.record_changed(writer, casty::cluster::presence_key, &presence);
    answers.update();
  }
  [[nodiscard]] address_list absent_debtors(bool is_durable) {
    answers.update();
    address_list found;
    for (const auto& each : answers.awaited({.type = "accounts", .is_durable = is_durable})) {
      if (!each.may_come) {
        found.push_back(each.address);
      }
    }
    return found;
  }

  casty::simulation::world world{1};
  casty::simulation::fabric fabric{world};
  casty::simulation::simulated_transport network{fabric, "node:1"};
  support::recording_service_host host;
  member_answers answers{network, host};
};

TEST_CASE("cluster/services/member_answers: later members learn of a caller that owes an answer") {
  support::copied_state cluster(1);
  answering_member founder(cluster, 1);
  founder.host.calling = {{.address = "caller:1"}, {.address = "witness:1", .roles = {"witness"}}};
  CHECK(founder.absent_debtors(false) == address_list{"caller:1"});

  answering_member later(cluster, cluster.join("later:1"));
  later.hears(1, founder.host.records.at("casty\nanswers").value_or(""));
  CHECK(later.absent_debtors(true) == address_list{"caller:1"});

  cluster.join("caller:1");
  CHECK(later.absent_debtors(true).empty());
}

TEST_CASE("cluster/services/member_answers: after a member's first record, no store is an answer") {
  const support::copied_state cluster(2);
  answering_member founder(cluster, 1);
  founder.answers.update();
  const auto waiting = founder.answers.awaited({.type = "accounts"});
  REQUIRE(waiting.size() == 1);
  CHECK(waiting[0].address == "node2:1");

  const std::string value = "10";
  CHECK(founder.answers.record_changed(2, "casty\nlevel", &value));

  CHECK(founder.answers.awaited({.type = "accounts"}).empty());
}

TEST_CASE("cluster/services/member_answers: a new type awaits the records of other roles, too") {
  const support::copied_state cluster(2);
  answering_member founder(cluster, 1);
  founder.answers.update();
  const member_answers::question asked{.type = "accounts", .role = "bank", .is_durable = true};
  const auto waiting = founder.answers.awaited(asked);
  REQUIRE(waiting.size() == 1);
  CHECK(waiting[0].address == "node2:1");

  founder.hears(2, "");

  CHECK(founder.answers.awaited(asked).empty());
}

TEST_CASE(
    "cluster/services/member_answers: started is no answer while a file opens or has failed") {
  using enum casty::detail::file_activity;
  for (const auto files : {none, opening, failed}) {
    support::copied_state cluster(2);
    answering_member founder(cluster, 1);
    founder.hears(2, record_text(member_answers::record{.has_started = true, .files = files}));

    cluster.remove(2);

    CHECK(founder.absent_debtors(true).empty() == (files == none));
    CHECK(founder.absent_debtors(false).empty());
  }
}

}  // namespace
