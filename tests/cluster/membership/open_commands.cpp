#include "cluster/membership/open_commands.hpp"

#include <cstddef>
#include <optional>
#include <set>

#include <doctest/doctest.h>

namespace {

using namespace casty::cluster;
using casty::duration;

duration ms(std::int64_t count) { return duration::milliseconds(count); }

struct proposing {
  open_commands commands;
  proposing() { commands.set_proposer(3, 1); }
};

TEST_CASE("cluster/open_commands: repeats a command under its number until it is settled") {
  proposing member;
  const std::uint64_t request = member.commands.add({set_up{}}, std::nullopt);
  const std::vector<proposal> first = member.commands.take_due(ms(0));
  REQUIRE(first.size() == 1);
  CHECK(decode_command(*first[0].command).proposer == 3);
  CHECK(member.commands.take_due(ms(1000)).empty());

  for (const bool may_appear : {true, false}) {
    CHECK_FALSE(member.commands.fail(ms(1000), request, may_appear));
    CHECK(member.commands.take_due(ms(1099)).empty());
    const std::vector<proposal> repeated = member.commands.take_due(ms(1100));
    REQUIRE(repeated.size() == 1);
    CHECK(*repeated[0].command == *first[0].command);
  }

  member.commands.settle(request);
  CHECK_FALSE(member.commands.fail(ms(2000), request, true));
  CHECK(member.commands.next_deadline() == duration::max());
}

TEST_CASE("cluster/open_commands: a refused command of one term is not repeated") {
  proposing leader;
  const std::uint64_t request = leader.commands.add({remove_members{{2}}}, 5);
  static_cast<void>(leader.commands.take_due(ms(0)));

  CHECK_FALSE(leader.commands.fail(ms(0), request, true));
  CHECK(leader.commands.take_due(ms(100)).size() == 1);
  CHECK(leader.commands.fail(ms(200), request, false));
  CHECK(leader.commands.settle(request).has_value());
  CHECK(leader.commands.take_due(ms(1000)).empty());
}

TEST_CASE("cluster/open_commands: a new term ends the commands of earlier ones") {
  proposing leader;
  static_cast<void>(leader.commands.add({remove_members{{2}}}, 5));
  static_cast<void>(leader.commands.add({leave{}}, std::nullopt));

  leader.commands.start_term(6);

  CHECK(leader.commands.take_due(ms(0)).size() == 1);
}

TEST_CASE("cluster/open_commands: sends a number only when the one 64 before it is settled") {
  proposing member;
  for (int count = 0; count < 100; ++count) {
    static_cast<void>(member.commands.add({withdraw{"phase"}}, std::nullopt));
  }
  CHECK(member.commands.take_due(ms(0)).size() == 64);

  member.commands.settle(2);
  CHECK(member.commands.take_due(ms(0)).empty());
  member.commands.settle(1);
  CHECK(member.commands.take_due(ms(0)).size() == 2);
}

TEST_CASE("cluster/open_commands: large changes become small commands with one result") {
  proposing member;
  set_in_sync wanted{"accounts"};
  for (std::uint32_t shard = 0; shard < shards_of_a_type_max; ++shard) {
    wanted.changes.push_back({.shard = shard, .stores = std::vector<named_store>(16)});
  }
  const recover_shards recovered{"accounts", std::vector<recovered_shard>(10'000)};

  const std::uint64_t request = member.commands.add({wanted, recovered}, std::nullopt);

  std::multiset<std::uint32_t> shards;
  std::optional<settled_changes> whole;
  while (!whole) {
    const std::vector<proposal> due = member.commands.take_due(ms(0));
    REQUIRE((!due.empty() && due.size() < 20));
    for (auto each = due.rbegin(); each != due.rend(); ++each) {
      CHECK((each->command->size() <= 65'536 && !whole));
      const command part = decode_command(*each->command);
      if (const auto* const sets = std::get_if<set_in_sync>(&part.changes.at(0))) {
        for (const in_sync_change& row : sets->changes) {
          shards.insert(row.shard);
        }
      }
      whole = member.commands.settle(
          each->request, each->request == 3 ? change_result::applied : change_result::unchanged);
    }
  }
  CHECK(shards.size() == shards_of_a_type_max);
  CHECK(std::set(shards.begin(), shards.end()).size() == shards_of_a_type_max);
  CHECK(whole->request == request);
  CHECK(whole->result == change_result::applied);
}

}  // namespace
