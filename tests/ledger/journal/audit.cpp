#include "ledger/journal/audit.hpp"

#include <cstdint>
#include <string>

#include <doctest/doctest.h>

namespace {

using ledger::events::BatchDone;
using ledger::events::Refused;
using ledger::events::role;
using ledger::events::Settled;

casty::event_position at(const char* account, std::uint64_t sequence) {
  return {1, ledger::account_entity(account), sequence};
}

TEST_CASE("ledger/journal/audit: correct events have no flaw") {
  ledger::audit audit;
  audit.add(at("a", 1), Settled{1, 1, role::depositor, 100, ""});
  audit.add(at("b", 1), Settled{1, 2, role::receiver, 40, "a"});
  audit.add(at("a", 2), Settled{1, 2, role::sender, 40, "b"});
  audit.add(BatchDone{1});
  audit.add(at("c", 1), Refused{2, 3, role::withdrawer, 40, ""});
  CHECK(audit.counts() == ledger::outcome_counts{2, 0});
  audit.add(BatchDone{2});
  CHECK(audit.flaw() == "");
  CHECK(audit.batches() == 2);
  CHECK(audit.counts() == ledger::outcome_counts{2, 1});
  CHECK(audit.balances() == std::vector<ledger::account_balance>{{"a", 60}, {"b", 40}});
}

TEST_CASE("ledger/journal/audit: impossible events are found") {
  ledger::audit audit;
  audit.add(at("a", 1), Settled{1, 5, role::depositor, 100, ""});
  std::string flaw;
  SUBCASE("a missing event") {
    audit.add(at("a", 3), Settled{1, 6, role::depositor, 100, ""});
    flaw = "a: event 2 is missing";
  }
  SUBCASE("a transaction twice in an account") {
    audit.add(at("a", 2), Settled{1, 5, role::depositor, 100, ""});
    flaw = "a: transaction 5 is there twice";
  }
  SUBCASE("a transaction of two accounts") {
    audit.add(at("b", 1), Settled{1, 5, role::depositor, 100, ""});
    audit.add(BatchDone{1});
    flaw = "transaction 5 is decided twice";
  }
  SUBCASE("a transaction of two batches") {
    audit.add(BatchDone{1});
    audit.add(at("b", 1), Settled{2, 5, role::depositor, 100, ""});
    audit.add(BatchDone{2});
    flaw = "transaction 5 is decided in two batches";
  }
  SUBCASE("a transfer that has not arrived") {
    audit.add(at("a", 2), Settled{1, 6, role::sender, 40, "b"});
    audit.add(BatchDone{1});
    flaw = "the transfer 6 is on one side only";
  }
  SUBCASE("a transfer that has not left") {
    audit.add(at("b", 1), Settled{1, 6, role::receiver, 40, "a"});
    audit.add(BatchDone{1});
    flaw = "the transfer 6 is on one side only";
  }
  SUBCASE("a withdrawal over the balance") {
    audit.add(at("a", 2), Settled{1, 6, role::withdrawer, 101, ""});
    flaw = "a: less than nothing after transaction 6";
  }
  CHECK(audit.flaw() == flaw);
}

}  // namespace
