// An older program meets the events and snapshots of a later one.
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/versioned_bank.hpp"

namespace entity_versions_test {

namespace behaviors = casty::behaviors;
using versioned::First;
using versioned::Second;

constexpr casty::snapshot_policy deleting{.events = 2, .keep = 1, .deletes_events = true};

struct Bank {
  // Starts a process, makes deposits of 10 cents, and returns the state.
  // NOLINTBEGIN(misc-const-correctness): it overlooks the changes in this template
  template <class Version>
  casty::result<typename Version::Receipt> run(int deposits, casty::snapshot_policy snapshots) {
    casty::testkit::test_system system(
        1, {.log = casty::log_level::warning,
            .log_to = [this](const casty::log_line& line) { log.emplace_back(line.text); }});
    system.event_stream().subscribe(
        [this](const casty::entity_unreadable& event) { unreadable.push_back(event); });
    const auto account = system.spawn(versioned::account<Version>("a", journal, snapshots));
    for (int count = 0; count < deposits; ++count) {
      account.tell(typename Version::Deposit{10, casty::ignored});
    }
    auto state = system.ask<typename Version::Deposit>(account, 0).wait();
    system.run();
    return state;
  }
  // NOLINTEND(misc-const-correctness)

  // The sum of all events that a projection of the first version can read.
  std::int64_t project(bool ignores_new_fields) {
    std::int64_t sum = 0;
    casty::testkit::test_system system(1, {.log = casty::log_level::off});
    system.spawn(behaviors::project(
        casty::projection{.journal = journal,
                          .offset = [] { return std::uint64_t{0}; },
                          .on_event = casty::on_positioned_event<First::Deposited>(
                              [&sum](const First::Deposited& event) { sum += event.cents; }),
                          .ignores_new_fields = ignores_new_fields}));
    system.run();
    return sum;
  }

  casty::journal journal = casty::in_memory_journal();
  std::vector<std::string> log;
  std::vector<casty::entity_unreadable> unreadable;
};

TEST_CASE("persistence/entity_base: an older program destroys no field that it has skipped") {
  Bank bank;
  SUBCASE("of events") { (void)bank.run<Second>(4, {}); }
  SUBCASE("of a snapshot beside all events") { (void)bank.run<Second>(4, {.events = 2}); }
  SUBCASE("of a snapshot without events") { (void)bank.run<Second>(4, deleting); }

  CHECK(bank.run<First>(6, deleting).value().balance == 100);
  CHECK(bank.run<First>(6, deleting).value().balance == 160);

  const Second::Receipt state = bank.run<Second>(0, deleting).value();
  CHECK(state.balance == 160);
  CHECK(state.fees == 4);
}

TEST_CASE("persistence/entity_base: skipped fields are logged once for their type") {
  Bank bank;
  (void)bank.run<Second>(4, {});

  (void)bank.run<First>(1, {});

  REQUIRE(bank.log.size() == 1);
  CHECK(bank.log[0].ends_with(
      "such entities save no snapshot and delete no event; if you have removed a field for good, "
      "set drops_unknown_fields"));
}

TEST_CASE("persistence/entity_base: drops_unknown_fields lets an older program save snapshots") {
  Bank bank;
  (void)bank.run<Second>(4, deleting);
  casty::snapshot_policy dropping = deleting;
  dropping.drops_unknown_fields = true;

  (void)bank.run<First>(6, dropping);

  const Second::Receipt state = bank.run<Second>(0, deleting).value();
  CHECK(state.balance == 100);
  CHECK(state.fees == 0);
}

TEST_CASE("persistence/entity_base: an event of a higher version publishes entity_unreadable") {
  Bank bank;
  (void)bank.run<versioned::Third>(1, {});

  CHECK_FALSE(bank.run<First>(1, {}).has_value());

  REQUIRE(bank.unreadable.size() == 1);
  CHECK(bank.unreadable[0].entity == "a");
  CHECK(bank.unreadable[0].reason.ends_with("has version 2, the newest known version is 1"));
  CHECK(bank.run<versioned::Third>(0, {}).value().balance == 10);
}

TEST_CASE("persistence/entity_base: a projection skips new fields only with ignores_new_fields") {
  Bank bank;
  (void)bank.run<First>(1, {});
  (void)bank.run<Second>(2, {});

  CHECK(bank.project(false) == 10);
  CHECK(bank.project(true) == 30);
}

}  // namespace entity_versions_test
