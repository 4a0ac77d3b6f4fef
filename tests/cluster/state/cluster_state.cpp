#include "cluster/state/cluster_state.hpp"

#include <algorithm>
#include <cstddef>
#include <random>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "cluster/membership/record_text.hpp"
#include "support/copied_state.hpp"

namespace {

using namespace casty::cluster;

node_description node(const std::string& address, std::uint64_t incarnation = 1) {
  return {.address = address, .incarnation = incarnation, .log_id = incarnation * 100};
}

first_state three_founders() {
  return {.cluster_id = 7, .epoch_base = 1000, .founders = {node("a:1"), node("b:1"), node("c:1")}};
}

// Applies one change after the other, with the next numbers.
struct agreed {
  cluster_state state = cluster_state(three_founders());
  std::uint64_t index = 3;
  std::uint64_t request = 0;

  command_result apply(member_id proposer, change changed) {
    return state.apply(++index, {proposer, ++request, {std::move(changed)}});
  }
};

std::vector<member_event_kind> kinds(const std::vector<cluster_event>& events) {
  std::vector<member_event_kind> result;
  for (const cluster_event& each : events) {
    if (const auto* event = std::get_if<member_event>(&each)) {
      result.push_back(event->kind);
    }
  }
  return result;
}

using kind = member_event_kind;

TEST_CASE("cluster/cluster_state: founders are members with the first ids, and up") {
  const cluster_state state(three_founders());

  CHECK(state.member_ids() == std::vector<member_id>{1, 2, 3});
  CHECK(state.find(2)->node.address == "b:1");
  CHECK(state.find(2)->status == member_status::up);
  CHECK(state.get().index == 3);
}

TEST_CASE("cluster/cluster_state: a node joins, is up, leaves, and is removed") {
  agreed log;

  CHECK(log.apply(1, admit{node("d:1")}).events.empty());
  const member_id id = log.index;
  CHECK(log.state.find(id)->status == member_status::joining);
  CHECK(kinds(log.apply(id, set_up{}).events) == std::vector{kind::up});
  CHECK(log.state.find(id)->status == member_status::up);
  CHECK(kinds(log.apply(id, leave{}).events) == std::vector{kind::left});
  CHECK(log.state.find(id)->status == member_status::leaving);
  CHECK(log.apply(id, set_up{}).result == change_result::unchanged);
  CHECK(kinds(log.apply(1, remove_members{{id}}).events) == std::vector{kind::removed});
  CHECK(log.state.find(id) == nullptr);
}

TEST_CASE("cluster/cluster_state: admission removes the earlier incarnation of the address") {
  agreed log;

  const command_result admitted = log.apply(1, admit{node("b:1", 5)});
  const command_result late = log.apply(1, admit{node("b:1", 4)});

  CHECK(kinds(admitted.events) == std::vector{kind::removed});
  CHECK(late.result == change_result::unchanged);
  CHECK(log.state.member_ids() == std::vector<member_id>{1, 3, 4});
  CHECK(log.state.find_address("b:1")->node.incarnation == 5);
}

TEST_CASE("cluster/cluster_state: a repeated command has its first result, and no events") {
  agreed log;
  const command unreachable{1, 1, {set_reachable{2, false}}};
  const command reachable{1, 2, {set_reachable{2, true}}};
  log.state.apply(4, unreachable);
  log.state.apply(5, reachable);

  const command_result repeated = log.state.apply(6, unreachable);

  CHECK(repeated.result == change_result::applied);
  CHECK(repeated.events.empty());
  CHECK(log.state.find(2)->is_reachable);
}

TEST_CASE("cluster/cluster_state: commands of former members have no effect") {
  agreed log;
  log.apply(1, remove_members{{2}});

  const command_result late = log.apply(2, remove_members{{1, 3}});

  CHECK(late.result == change_result::none);
  CHECK(log.state.member_ids() == std::vector<member_id>{1, 3});
}

TEST_CASE("cluster/cluster_state: the last party of a barrier releases all of them") {
  agreed log;
  CHECK(log.apply(1, arrive{"phase", 2}).events.empty());
  CHECK(log.apply(1, arrive{"phase", 2}).result == change_result::unchanged);
  CHECK(log.apply(2, arrive{"phase", 3}).result == change_result::parties_differ);
  CHECK(log.state.is_waiting(1, "phase"));

  const command_result last = log.apply(3, arrive{"phase", 2});

  REQUIRE(last.events.size() == 1);
  CHECK(std::get<barrier_released>(last.events[0]) == barrier_released{"phase", {1, 3}});
  CHECK_FALSE(log.state.is_waiting(1, "phase"));
  CHECK(log.apply(1, withdraw{"phase"}).result == change_result::unchanged);
}

TEST_CASE("cluster/cluster_state: members that withdraw or are removed do not count at a barrier") {
  agreed log;
  log.apply(1, arrive{"phase", 2});
  log.apply(1, withdraw{"phase"});
  log.apply(2, arrive{"phase", 2});
  log.apply(1, remove_members{{2}});

  CHECK(log.apply(3, arrive{"phase", 2}).events.empty());
  CHECK(log.state.get().barriers.at("phase").arrived == std::vector<member_id>{3});
}

TEST_CASE("cluster/cluster_state: names beyond their limit are refused") {
  agreed log;
  const std::string name(cluster_state::name_bytes_max + 1, 'x');

  CHECK(log.apply(1, admit{node(name)}).result == change_result::too_large);
  CHECK(log.apply(1, arrive{name, 2}).result == change_result::too_large);
}

TEST_CASE("cluster/cluster_state: a new term announces its leader if another member led before") {
  cluster_state state(three_founders());

  CHECK(state.start_term(4, 100).size() == 1);
  CHECK(state.start_term(5, 100).empty());
  CHECK(state.start_term(6, 999).empty());
  CHECK(state.get().leader == 0);
}

TEST_CASE("cluster/cluster_state: damaged bytes are refused") {
  CHECK_THROWS_AS(cluster_state(casty::byte_view{}), casty::error);
  std::vector<std::byte> bytes = encode(command{1, 1, {set_up{}}});
  bytes.back() = std::byte{99};
  CHECK_THROWS_AS(static_cast<void>(decode_command(bytes)), casty::error);
}

TEST_CASE("cluster/cluster_state: a snapshot with impossible timeouts is refused") {
  first_state first = three_founders();
  first.timing.member_lease = std::chrono::milliseconds(INT64_MAX);
  const std::vector<std::byte> bytes = cluster_state(first).snapshot();

  CHECK_THROWS_AS(cluster_state{bytes}, casty::error);
}

TEST_CASE("cluster/cluster_state: a lagging node publishes what a snapshot has changed") {
  agreed log;
  cluster_state lagging = log.state;
  log.apply(1, admit{node("d:1")});
  log.apply(log.index, set_up{});
  log.apply(1, set_reachable{3, false});
  log.apply(1, remove_members{{2}});

  const std::vector<std::byte> snapshot = log.state.snapshot();
  const std::vector<cluster_event> events = lagging.advance_to(cluster_state(snapshot));

  CHECK(kinds(events) == std::vector{kind::removed, kind::unreachable, kind::up});
  CHECK(lagging.get() == log.state.get());
}

TEST_CASE("cluster/cluster_state: a snapshot has all fields, also unused ones") {
  support::copied_state real(3);
  const auto check_snapshot = [&] {
    const std::vector<std::byte> bytes = real.state().snapshot();
    CHECK(std::to_integer<int>(bytes.front()) == 15);
    CHECK(cluster_state(bytes).get() == real.state().get());
  };
  check_snapshot();

  real.open_all();
  check_snapshot();

  real.apply(1, admit_client{{.address = "a.client:0", .session = 1, .label = "web"}});
  CHECK(real.state().get().clients.rows.at(real.index()).label == "web");
  check_snapshot();

  real.apply(1, remove_members{{real.index()}});
  CHECK(real.state().get().clients.rows.empty());
  check_snapshot();
}

// The first byte counts the fields.
TEST_CASE("cluster/cluster_state: a stored snapshot may lack its last three fields") {
  const cluster_state state(three_founders());
  std::vector<std::byte> bytes = state.snapshot();

  for (const std::size_t last_field_bytes :
       {record_text(client_table()).size(), sizeof(std::uint8_t),
        record_text(copy_table()).size()}) {
    bytes.front() = static_cast<std::byte>(std::to_integer<int>(bytes.front()) - 1);
    bytes.resize(bytes.size() - last_field_bytes);

    CHECK(cluster_state(bytes).get() == state.get());
  }
}

static_assert(std::variant_size_v<change> == 20);
static_assert(std::is_same_v<std::variant_alternative_t<18, change>, require_level>);

TEST_CASE("cluster/cluster_state: the first client and require_level raise the required level") {
  agreed log;

  log.apply(1, admit_client{{.address = "a.client:0", .session = 1}});
  CHECK(log.state.get().required_level == 7);
  CHECK(log.apply(2, require_level{7}).result == change_result::unchanged);
  CHECK(log.apply(2, require_level{8}).result == change_result::applied);
  CHECK(log.apply(2, require_level{5}).result == change_result::unchanged);
  log.apply(1, admit_client{{.address = "b.client:0", .session = 1}});

  CHECK(cluster_state(log.state.snapshot()).get().required_level == 8);
}

// Random commands, some of them repeated, on two nodes. One of them restarts from snapshots.
change random_change(std::mt19937_64& random, const cluster_state& state) {
  const std::vector<member_id> ids = state.member_ids();
  const member_id id = ids[random() % ids.size()];
  const std::string name = "node" + std::to_string(random() % 8);
  switch (random() % 9) {
    case 0:
    case 1:
      return admit{node(name, random() % 1000)};
    case 2:
      return set_up{};
    case 3:
      return leave{};
    case 4:
      return set_reachable{id, random() % 2 == 0};
    case 5:
      return arrive{name, static_cast<std::uint32_t>(1 + random() % 3)};
    case 6:
      return withdraw{name};
    case 7:
      return admit_client{{name + ".client:0", random() % 10}};
    default:
      return ids.size() > 2 ? change(remove_members{{id}}) : change(unused_change{});
  }
}

void check_progress(const cluster_state::content& old_state,
                    const cluster_state::content& new_state, std::uint64_t index) {
  for (const auto& [id, each] : new_state.members) {
    const auto known = old_state.members.find(id);
    REQUIRE((known != old_state.members.end() || id == index));
    if (known != old_state.members.end()) {
      REQUIRE(known->second.status <= each.status);
      REQUIRE(known->second.node == each.node);
    }
  }
}

TEST_CASE("cluster/cluster_state: members only move forward, and removed ones never return") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    cluster_state state(three_founders());
    cluster_state restarting(three_founders());
    std::vector<command> proposed;
    std::uint64_t request = 0;
    for (std::uint64_t index = 4; index < 300; ++index) {
      const std::vector<member_id> ids = state.member_ids();
      if (proposed.empty() || random() % 4 != 0) {
        proposed.push_back({ids[random() % ids.size()], ++request, {random_change(random, state)}});
      }
      const command& next =
          random() % 4 == 0 ? proposed[random() % proposed.size()] : proposed.back();

      const cluster_state::content old_state = state.get();
      const command_result result = state.apply(index, next);
      const command_result other = restarting.apply(index, decode_command(encode(next)));
      if (random() % 10 == 0) {
        restarting = cluster_state(restarting.snapshot());
      }

      check_progress(old_state, state.get(), index);
      REQUIRE(result.events == other.events);
      REQUIRE(state.get() == restarting.get());
    }
  }
}

}  // namespace
