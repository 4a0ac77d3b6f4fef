#include "cluster/driver/attached_services.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/stepped_member.hpp"

namespace {

using namespace casty::cluster;
using Calls = std::vector<std::string>;

struct NamedService final : cluster_service {
  NamedService(std::string chosen, Calls& shared) : name(std::move(chosen)), calls(shared) {}

  void state_changed(const cluster_state& state, member_id self) override {
    calls.push_back(name + ": " + state.find(self)->node.address);
  }
  void record_changed(member_id /*writer*/, const std::string& key,
                      const std::string* value) override {
    calls.push_back(name + ": " + key + "=" + (value == nullptr ? "none" : *value));
  }

  std::string name;
  Calls& calls;
};

struct NodeWithServices {
  NodeWithServices() {
    services.attach(first);
    services.attach(second);
  }
  void propose(const std::string& name) {
    services.propose(withdraw{name}, [this, name](change_result result) {
      calls.push_back(name + (result == change_result::applied ? " applied" : " failed"));
    });
  }

  support::stepped_member member;
  bool has_ended = false;
  std::vector<std::uint64_t> tokens;
  Calls calls;
  NamedService first{"first", calls};
  NamedService second{"second", calls};
  attached_services services{
      {.core = [this] { return has_ended ? nullptr : &member.core(); },
       .has_left = [] { return false; },
       .request_change = [this](std::uint64_t token, const change&) { tokens.push_back(token); },
       .write_record = [](const std::string&, const std::optional<std::string>&) {}}};
};

TEST_CASE("cluster/attached_services: services get the state in order, and only as a member") {
  NodeWithServices node;
  node.services.state_changed();
  CHECK(node.services.state() == nullptr);

  node.member.join();
  node.services.state_changed();
  node.has_ended = true;
  node.services.state_changed();

  CHECK(node.calls == Calls{"first: node1:1", "second: node1:1"});
  CHECK(node.services.self() == 0);
}

TEST_CASE("cluster/attached_services: each result reaches the handler of its proposal, once") {
  NodeWithServices node;
  node.propose("a");
  node.propose("b");

  node.services.change_ended({node.tokens.at(1), change_result::applied});
  node.services.change_ended({node.tokens.at(0), change_result::unchanged});
  node.services.change_ended({node.tokens.at(1), change_result::applied});

  CHECK(node.calls == Calls{"b applied", "a failed"});
}

TEST_CASE("cluster/attached_services: the proposals of an ended incarnation get no result") {
  NodeWithServices node;
  node.propose("a");
  node.has_ended = true;
  node.services.member_ended({});
  node.propose("b");

  REQUIRE(node.tokens.size() == 1);
  node.services.change_ended({node.tokens[0], change_result::applied});

  CHECK(node.calls.empty());
}

TEST_CASE("cluster/attached_services: services get the value of a record, or its absence") {
  NodeWithServices node;
  node.member.join();
  node.member.receive(2, gossip_records{.writer = 2, .version = 1, .records = {{"a", {1, "x"}}}});

  node.services.record_changed(2, "a");
  node.services.record_changed(3, "a");

  CHECK(node.calls == Calls{"first: a=x", "second: a=x", "first: a=none", "second: a=none"});
}

}  // namespace
