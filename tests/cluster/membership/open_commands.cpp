#include "cluster/membership/open_commands.hpp"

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

}  // namespace
