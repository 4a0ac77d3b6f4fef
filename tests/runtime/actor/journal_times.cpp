#include <memory>
#include <utility>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"
#include "support/awaited_log.hpp"
#include "support/observed_account.hpp"

namespace {

using casty::duration;
using observed::Deposit;

TEST_CASE("runtime/actor/journal_times: the log names an actor whose journal has not replied") {
  support::awaited_log log;
  const auto journal = std::make_shared<observed::held_journal>(casty::in_memory_journal());
  casty::actor_system system({.workers = 1, .log_to = log.hook()});
  const auto account = system.spawn(observed::account("a", journal), "account");
  REQUIRE(system.ask<Deposit>(account, 1).get() == 1);

  journal->hold(true);
  account.tell(Deposit{1, casty::ignored});

  CHECK(log.await("journal").starts_with(
      "the journal has not replied yet actor=/user/account operation=persist seconds="));
  journal->hold(false);
}

TEST_CASE("runtime/actor/journal_times: slow replies give one line in 10 s, and quick ones none") {
  support::awaited_log log;
  const auto journal = std::make_shared<observed::held_journal>(casty::in_memory_journal());
  casty::testkit::test_system system(1, {.log_to = log.hook()});
  const auto account = system.spawn(observed::account("a", journal), "account");
  const auto deposit_within = [&](duration time) {
    journal->hold(true);
    account.tell(Deposit{1, casty::ignored});
    system.advance(time);
    journal->hold(false);
    system.drain();
  };

  deposit_within(duration::milliseconds(900));
  CHECK(log.lines().empty());
  for (int count = 0; count < 6; ++count) {
    deposit_within(duration::seconds(2));
  }

  CHECK(log.lines() ==
        std::vector<std::string>(
            2, "the journal has replied slowly actor=/user/account operation=persist seconds=2"));
}

}  // namespace
