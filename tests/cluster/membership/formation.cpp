#include "cluster/membership/formation.hpp"

#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace {

using namespace casty::cluster;
using casty::duration;
using addresses = std::vector<std::string>;

// Nodes whose messages arrive at once, unless they are cut off.
struct founding {
  struct node {
    formation forming;
    bool is_cut_off = false;
    std::optional<first_state> formed = {};
  };
  std::map<std::string, node> nodes = {};
  duration now = duration::seconds(100);
  std::uint64_t incarnation = 0;

  void start(const std::string& address, const addresses& seeds, std::uint32_t founders_min = 0) {
    ++incarnation;
    formation_message own{.node = {address, incarnation, incarnation * 10},
                          .seed_nodes = seeds,
                          .settings = {.epoch_base = incarnation * 1000}};
    nodes.insert_or_assign(address, node{formation(own, founders_min, now)});
  }
  void run(duration time) {
    for (const duration end = now + time; now < end;) {
      now = now + duration::milliseconds(100);
      for (auto& [address, from] : nodes) {
        if (!from.formed) {
          from.formed = from.forming.update(now);
        }
        for (const std::string& founder : from.forming.founders()) {
          const auto to = nodes.find(founder);
          if (to != nodes.end() && founder != address && !from.is_cut_off &&
              !to->second.is_cut_off && to->second.forming.receive(now, from.forming.own())) {
            from.forming.receive(now, to->second.forming.own());
          }
        }
      }
    }
  }
  [[nodiscard]] bool has_formed(const std::string& address) const {
    return nodes.at(address).formed.has_value();
  }
};

TEST_CASE("cluster/formation: all founders agree on the same first state") {
  founding three;
  three.start("c", {"a", "b", "c"});
  three.start("a", {"a", "b", "c"});
  three.run(duration::seconds(5));
  CHECK_FALSE(three.has_formed("a"));

  three.start("b", {"a", "b", "c"});
  three.run(duration::seconds(2));

  const first_state& formed = three.nodes.at("a").formed.value();
  CHECK(formed.founders.size() == 3);
  CHECK(formed.epoch_base == 3000);  // of the founder that has started last
  for (const auto& [address, each] : three.nodes) {
    CHECK(each.formed.value().cluster_id == formed.cluster_id);
    CHECK(each.formed.value().founders == formed.founders);
  }
}

TEST_CASE("cluster/formation: founders are found through the lists of others") {
  founding nodes;
  nodes.start("a", {});
  nodes.start("b", {"a", "c"});
  nodes.start("c", {"c"});
  nodes.start("d", {"b"});
  nodes.run(duration::milliseconds(300));

  CHECK(nodes.nodes.at("a").forming.founders() == addresses{"a"});
  CHECK(nodes.nodes.at("d").forming.founders() == addresses{"a", "b", "c"});
}

TEST_CASE("cluster/formation: a node that no list contains never forms a cluster") {
  founding nodes;
  nodes.start("d", {"a"});
  nodes.start("a", {});
  nodes.run(duration::seconds(5));

  CHECK(nodes.has_formed("a"));
  CHECK_FALSE(nodes.has_formed("d"));
}

TEST_CASE("cluster/formation: no cluster forms while a founder is cut off") {
  founding three;
  for (const char* const address : {"a", "b", "c"}) {
    three.start(address, {"a", "b", "c"});
  }
  three.nodes.at("c").is_cut_off = true;
  three.run(duration::seconds(60));

  CHECK_FALSE(three.has_formed("a"));
  CHECK(three.nodes.at("a").forming.missing(three.now) == addresses{"c"});
}

TEST_CASE("cluster/formation: a founder with a stored log stops the forming of a cluster") {
  founding two;
  two.start("a", {"a", "b"});
  formation_message stored{.node = {"b", 9, 90}, .seed_nodes = {"a", "b"}, .has_stored_log = true};
  two.nodes.insert_or_assign("b", founding::node{formation(stored, 0, two.now)});
  two.run(duration::seconds(10));

  CHECK_FALSE(two.has_formed("a"));
  CHECK_FALSE(two.has_formed("b"));
}

TEST_CASE("cluster/formation: forgets nodes that are on no list when they are silent") {
  founding founders;
  founders.start("a", {"a", "b"});
  for (std::uint64_t each = 1; each <= 100; ++each) {
    const std::string address = "c" + std::to_string(each);
    founders.nodes.at("a").forming.receive(founders.now,
                                           {.node = {address, 1, each}, .seed_nodes = {"a"}});
    founders.nodes.at("a").forming.incarnation_met({"d" + std::to_string(each), 1});
  }
  founders.run(duration::seconds(2));

  CHECK(founders.nodes.at("a").forming.known_nodes() == 0);
}

TEST_CASE("cluster/formation: a name that resolves to too few nodes forms no cluster") {
  founding nodes;
  nodes.start("a", {"a"}, 2);
  nodes.run(duration::seconds(10));
  CHECK_FALSE(nodes.has_formed("a"));

  nodes.start("b", {"a", "b"}, 2);
  nodes.start("a", {"a", "b"}, 2);
  nodes.run(duration::seconds(2));
  CHECK(nodes.has_formed("a"));
}

TEST_CASE("cluster/formation: founders confirm again only after one of them has restarted") {
  founding two;
  two.start("a", {"a", "b"});
  two.start("b", {"a", "b"});
  two.nodes.at("a").forming.receive(two.now, two.nodes.at("b").forming.own());
  two.nodes.at("b").forming.receive(two.now, two.nodes.at("a").forming.own());
  two.nodes.at("b").is_cut_off = true;
  two.run(duration::milliseconds(200));  // both confirm, but no confirmation arrives
  REQUIRE(two.nodes.at("a").forming.confirmed().has_value());
  REQUIRE_FALSE(two.has_formed("a"));
  const std::uint64_t first = two.nodes.at("a").forming.confirmed()->cluster_id;
  two.start("b", {"a", "b"});
  two.run(duration::seconds(3));

  CHECK(two.nodes.at("a").forming.confirmed()->cluster_id != first);
  CHECK(two.nodes.at("b").formed.value().cluster_id ==
        two.nodes.at("a").forming.confirmed()->cluster_id);
}

TEST_CASE("cluster/formation: a node that has met a cluster does not form another one") {
  founding founders;
  founders.start("a", {});
  for (int step = 0; step < 30; ++step) {
    founders.nodes.at("a").forming.cluster_met(founders.now);
    founders.run(duration::milliseconds(100));
  }
  CHECK_FALSE(founders.has_formed("a"));

  founders.run(duration::seconds(2));
  CHECK(founders.has_formed("a"));
}

TEST_CASE("cluster/formation: founders do without those that one of them excludes") {
  founding three;
  three.start("a", {"a", "b", "c"});
  three.start("b", {"a", "b", "c"});
  three.run(duration::seconds(5));
  CHECK_FALSE(three.has_formed("a"));

  formation_message own = three.nodes.at("a").forming.own();
  own.node.incarnation = ++three.incarnation;
  own.confirmed.clear();
  own.excluded = {"c"};
  three.nodes.insert_or_assign("a", founding::node{formation(own, 0, three.now)});
  three.run(duration::seconds(2));

  REQUIRE(three.has_formed("b"));
  CHECK(three.nodes.at("b").formed->founders.size() == 2);
}

TEST_CASE("cluster/formation: nodes on no list cannot exclude a founder, and are forgotten") {
  formation forming({.node = {.address = "a", .incarnation = 1}, .seed_nodes = {"a", "b"}}, 0,
                    duration());
  for (int number = 0; number < 100; ++number) {
    forming.receive(duration(), {.node = {.address = "stranger" + std::to_string(number)},
                                 .seed_nodes = {"a", "b"},
                                 .excluded = {"b"}});
  }
  CHECK(forming.founders() == std::vector<std::string>{"a", "b"});
  (void)forming.update(duration::seconds(2));
  CHECK(forming.known_nodes() == 0);
}

TEST_CASE("cluster/formation: a single founder listens for 1 s, unless its cluster is local") {
  const formation_message own{.node = {.address = "a", .incarnation = 1}};
  formation remote(own, 0, duration());
  formation local(own, 0, duration(), true);

  CHECK(!local.update(duration::milliseconds(40)));
  CHECK(local.update(duration::milliseconds(50)));
  CHECK(!remote.update(duration::milliseconds(990)));
  CHECK(remote.update(duration::seconds(1)));
}

}  // namespace
