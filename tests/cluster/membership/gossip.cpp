#include "cluster/membership/gossip.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"

namespace {

using namespace casty::cluster;
using ids = std::vector<member_id>;

// Members that exchange all messages at once.
struct talking {
  std::map<member_id, gossip> members;

  explicit talking(std::size_t count) {
    ids member_ids(count);
    std::iota(member_ids.begin(), member_ids.end(), member_id{1});
    for (const member_id id : member_ids) {
      members[id].set_members(id, member_ids);
    }
  }

  void exchange(member_id from, member_id to) {
    const auto versions = members.at(to).receive(members.at(from).digest());
    if (!versions) {
      return;
    }
    const gossip::reply missing = members.at(from).receive(*versions);
    for (const gossip_records& each : missing.records) {
      members.at(to).receive(each);
    }
    if (missing.versions) {
      for (const gossip_records& each : members.at(to).receive(*missing.versions).records) {
        members.at(from).receive(each);
      }
    }
  }
  void run_round() {
    for (auto& [id, each] : members) {
      for (const member_id partner : each.next_partners()) {
        exchange(id, partner);
      }
    }
  }
  [[nodiscard]] std::string value(member_id reader, member_id writer, const std::string& key) {
    const std::string* const found = members.at(reader).find(writer, key);
    return found == nullptr ? "none" : *found;
  }
};

TEST_CASE("cluster/gossip: two members learn from each other in one exchange") {
  talking two(2);
  two.members[1].write("zone", "north");
  two.members[2].write("zone", "south");

  two.exchange(1, 2);

  CHECK(two.value(1, 2, "zone") == "south");
  CHECK(two.value(2, 1, "zone") == "north");
  CHECK(two.members[1].digest().hash == two.members[2].digest().hash);
  CHECK(two.members[1].take_changes() == std::vector{std::pair(member_id{2}, std::string("zone"))});
}

TEST_CASE("cluster/gossip: the newest value wins, also if older ones arrive later") {
  talking three(3);
  three.members[1].write("zone", "north");
  const gossip_records old = three.members[1].receive(gossip_versions{}).records.front();
  three.members[1].write("zone", "south");
  three.exchange(1, 2);

  three.members[2].receive(old);

  CHECK(three.value(2, 1, "zone") == "south");
}

TEST_CASE("cluster/gossip: a deletion reaches others, also when it has been forgotten") {
  talking three(3);
  three.members[1].write("first", "here");
  three.exchange(1, 2);
  three.exchange(1, 3);
  three.members[1].write("first", std::nullopt);
  three.exchange(1, 2);
  CHECK(three.value(2, 1, "first") == "none");

  for (int service = 0; service < 100; ++service) {
    three.members[1].write(std::to_string(service), "here");
    three.members[1].write(std::to_string(service), std::nullopt);
  }
  three.members[1].write("last", "here");
  three.exchange(1, 3);

  CHECK(three.value(3, 1, "first") == "none");
  CHECK(three.value(3, 1, "last") == "here");
}

TEST_CASE("cluster/gossip: records end with their member, and do not restore it") {
  talking three(3);
  three.members[3].write("zone", "north");
  three.exchange(3, 1);
  three.exchange(3, 2);
  static_cast<void>(three.members[1].take_changes());

  three.members[1].set_members(1, {1, 2});
  three.exchange(2, 1);

  CHECK(three.value(1, 3, "zone") == "none");
  CHECK(three.members[1].take_changes().size() == 1);
}

TEST_CASE("cluster/gossip: a node keeps what it has written before it became a member") {
  gossip joining;
  joining.write("zone", "north");

  joining.set_members(7, {1, 7});

  CHECK(*joining.find(7, "zone") == "north");
}

TEST_CASE("cluster/gossip: a record beyond the limit of a member waits for space") {
  gossip full;
  full.write("a", std::string(gossip::bytes_max - 2, 'x'));

  CHECK_THROWS_AS(full.write("b", "xy"), casty::error);
  CHECK(full.find(0, "b") == nullptr);
  full.write("a", "x");
  CHECK(*full.find(0, "b") == "xy");
}

TEST_CASE("cluster/gossip: ignores the records of a member that exceeds its limit") {
  gossip receiver;
  receiver.set_members(1, {1, 2});
  const std::string value(gossip::bytes_max / 2, 'x');
  for (std::uint64_t version = 1; version <= 100; ++version) {
    receiver.receive(gossip_records{.writer = 2,
                                    .base = version - 1,
                                    .version = version,
                                    .records = {{std::to_string(version), {version, value}}}});
  }

  CHECK(receiver.find(2, "1") != nullptr);
  CHECK(receiver.find(2, "100") == nullptr);
}

TEST_CASE("cluster/gossip: a member takes 100,000 deletions in one message") {
  gossip receiver;
  receiver.set_members(1, {1, 2});
  constexpr std::uint64_t deletions = 100'000;
  gossip_records received{.writer = 2, .version = deletions};
  for (std::uint64_t version = 1; version <= deletions; ++version) {
    received.records[std::to_string(version)] = {.version = version};
  }

  receiver.receive(received);

  CHECK(receiver.receive(gossip_versions{}).records.at(0).is_complete);
}

TEST_CASE("cluster/gossip: partners are at the distances 1, 2, 4 and so on, three in a round") {
  talking nine(9);

  CHECK(nine.members[8].next_partners() == ids{9, 1, 3});
  CHECK(nine.members[8].next_partners() == ids{7, 9, 1});
  CHECK(talking(2).members[1].next_partners() == ids{2});
  CHECK(talking(1).members[1].next_partners().empty());
}

TEST_CASE("cluster/gossip: a record reaches 100 members within 5 rounds") {
  talking many(100);
  many.members[50].write("zone", "north");

  for (int round = 0; round < 5; ++round) {
    many.run_round();
  }

  for (const auto& [id, each] : many.members) {
    CHECK(many.value(id, 50, "zone") == "north");
  }
}

TEST_CASE("cluster/gossip: all members have the same records after random writes") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    talking five(5);
    std::map<std::pair<member_id, std::string>, std::string> expected;
    for (int step = 0; step < 500; ++step) {
      const member_id writer = 1 + random() % 5;
      const std::string key = std::to_string(random() % 150);
      const bool is_deleted = random() % 2 == 0;
      const std::string value = is_deleted ? "none" : std::to_string(step);
      five.members[writer].write(key, is_deleted ? std::nullopt : std::optional(value));
      expected[{writer, key}] = value;
      if (random() % 10 == 0) {
        five.exchange(1 + random() % 5, 1 + random() % 5);
      }
    }
    for (int round = 0; round < 3; ++round) {
      five.run_round();
    }
    for (const auto& [written, value] : expected) {
      for (member_id reader = 1; reader <= 5; ++reader) {
        REQUIRE(five.value(reader, written.first, written.second) == value);
      }
    }
  }
}

}  // namespace
