#include "persistence/entities/unproven_states.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"

namespace unproven_states_test {

struct Offered {
  int price;
};
struct Offer {
  int price;
  casty::reply_to<int> reply_to;  // the best price before this offer
};

struct ByPrice {
  bool is_bid = false;
  bool operator()(int left, int right) const { return is_bid ? left > right : left < right; }
};
struct SortedState {
  std::optional<std::set<int, ByPrice>> bids;
  void add(int price) { (bids ? *bids : bids.emplace(ByPrice{true})).insert(price); }
  [[nodiscard]] int best() const { return bids ? *bids->begin() : 0; }
};

struct Money {
  Money() = default;
  template <class Number>
  Money(Number number) : cents(number) {}
  template <class Archive>
  void serialize(Archive& archive) {
    archive(cents);
  }
  int cents = 0;
};
struct MoneyState {
  Money highest;
  void add(int price) { highest.cents = price > highest.cents ? price : highest.cents; }
  [[nodiscard]] int best() const { return highest.cents; }
};

struct restart {
  int best = 0;
  int applied_events = 0;
  std::vector<std::string> warnings;
};

// Offers the prices from 120 down to 1. A second system then recovers this entity and a new one.
template <class State>
restart after_restart(const std::optional<casty::snapshot_policy>& snapshots = {}) {
  restart seen;
  const casty::journal journal = casty::in_memory_journal();
  const auto book = casty::behaviors::entity(
      State{}, casty::on_event<Offered>([&seen](State& state, const Offered& event) {
        ++seen.applied_events;
        state.add(event.price);
      }),
      casty::on_command<Offer>(
          [](casty::entity_context<Offer, Offered>& ctx, const State& state, const Offer& m) {
            if (m.price > 0) {
              ctx.persist(Offered{m.price});
            }
            return state.best();
          }));
  {
    casty::testkit::test_system system;
    const auto tea = system.spawn(book.stored_in(journal, "tea", snapshots));
    for (int price = 120; price > 0; --price) {
      (void)system.ask<Offer>(tea, price).get();
    }
  }
  seen.applied_events = 0;
  const auto record = [&seen](const casty::log_line& line) {
    seen.warnings.emplace_back(line.text);
  };
  casty::testkit::test_system system(1, {.log = casty::log_level::warning, .log_to = record});
  for (const char* const id : {"coffee", "tea"}) {
    seen.best = system.ask<Offer>(system.spawn(book.stored_in(journal, id, snapshots)), 0).get();
  }
  return seen;
}

TEST_CASE("persistence/entities/unproven_states: a guess gets no default snapshot, and one entry") {
  const restart seen = after_restart<SortedState>();

  CHECK(seen.best == 120);
  CHECK(seen.applied_events == 120);
  REQUIRE(seen.warnings.size() == 1);
  CHECK(seen.warnings[0].starts_with("entities of this type replay all events"));
}

TEST_CASE("persistence/entities/unproven_states: a policy is refused for a guess") {
  const auto older_form = [] {
    return casty::behaviors::event_sourced(casty::event_sourcing{
        .entity_id = "tea",
        .journal = casty::in_memory_journal(),
        .initial_state = SortedState(),
        .on_event = casty::on_event<Offered>([](SortedState state, const Offered& event) {
          state.add(event.price);
          return state;
        }),
        .on_command = casty::on_command<Offer>([](const Offer&) { return casty::behaviors::same; }),
        .snapshots = {.events = 50}});
  };

  CHECK_THROWS_WITH(after_restart<SortedState>(casty::snapshot_policy{.events = 50}),
                    doctest::Contains("would lose a part of the state"));
  CHECK_THROWS_WITH((void)older_form(), doctest::Contains("would lose a part of the state"));
}

TEST_CASE("persistence/entities/unproven_states: a class with its own functions keeps snapshots") {
  const restart seen = after_restart<MoneyState>();

  CHECK(seen.best == 120);
  CHECK(seen.applied_events == 20);
  CHECK(seen.warnings.empty());
}

}  // namespace unproven_states_test
