#include "casty/persistence/detail/entity_handlers.hpp"

#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/persistence/entity.hpp"
#include "casty/persistence/projection.hpp"
#include "casty/testkit/test_system.hpp"

namespace shared_handlers {

namespace behaviors = casty::behaviors;
using casty::testkit::test_system;

struct Sold {
  int cents;
};
struct Tipped {
  int cents;
};
struct Noted {};
struct Income : casty::protocol<Sold, Tipped> {};
struct Events : casty::protocol<Sold, Tipped, Noted> {};

struct GetTotal {
  casty::reply_to<int> reply_to;
};
struct Ping {};
struct Till : casty::protocol<Sold, Tipped, GetTotal, Ping> {};

struct Takings {
  int cents = 0;
  [[nodiscard]] int total(const GetTotal& /*m*/) const { return cents; }
};

constexpr auto adding = behaviors::each<Income>([](Takings state, const auto& event) {
  state.cents += event.cents;
  return state;
});
constexpr auto applying = behaviors::handlers(adding, behaviors::ignore<Noted>);

auto common(int& pings) {
  return behaviors::handlers(&Takings::total,
                             behaviors::otherwise<Till>([&pings](auto& /*ctx*/) { ++pings; }));
}

int total_after_sales(test_system& system, const casty::behavior<Till>& code) {
  const auto till = system.spawn(code);
  till.tell(Sold{5});
  till.tell(Ping{});
  till.tell(Tipped{2});
  return system.ask<GetTotal>(till).get();
}

TEST_CASE("persistence/detail/entity_handlers: an actor and both forms of entity share groups") {
  int pings = 0;
  int commits = 0;
  test_system system;
  const casty::journal journal = casty::in_memory_journal();
  const auto actor = behaviors::with_state<Till>(Takings{}, common(pings), adding);
  const auto older = behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "till",
      .journal = journal,
      .initial_state = Takings{},
      .on_event = casty::on_event<Events>(applying),
      .on_command = casty::on_command<Till>(
          common(pings),
          behaviors::each<Income>([&commits](casty::command_context<Till>& ctx, auto m) {
            ctx.after_commit([&commits] { ++commits; });
            return behaviors::persisted(m, Noted{});
          }))});
  const auto entity = behaviors::entity(
      Takings{}, casty::on_event<Events>(applying),
      casty::on_command<Till>(common(pings),
                              behaviors::each<Income>([](auto& ctx, auto m) { ctx.persist(m); })));

  CHECK(total_after_sales(system, actor) == 7);
  CHECK(total_after_sales(system, older) == 7);
  CHECK(total_after_sales(system, entity.stored_in(journal, "till")) == 14);
  CHECK(pings == 3);
  CHECK(commits == 2);
}

TEST_CASE("persistence/detail/entity_handlers: a coroutine of event_sourced returns its reply") {
  test_system system;
  const auto till = system.spawn(behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "till",
      .journal = casty::in_memory_journal(),
      .initial_state = Takings{4},
      .on_event = casty::on_event<Events>(applying),
      .on_command = casty::on_command<Till>(
          behaviors::ignore<Income, Ping>,
          [](auto& ctx, const Takings& state, const GetTotal&) -> casty::task<int> {
            co_await ctx.sleep(casty::duration::milliseconds(1));
            co_return state.cents;
          })}));

  CHECK(system.ask<GetTotal>(till).get() == 4);
}

TEST_CASE("persistence/detail/entity_handlers: a projection takes each, ignore and otherwise") {
  int pings = 0;
  std::string seen;
  test_system system;
  const casty::journal journal = casty::in_memory_journal();
  const auto entity = behaviors::entity(
      Takings{},
      casty::on_event<Events>(behaviors::each<Events>([](auto& state, auto) { ++state.cents; })),
      casty::on_command<Till>(common(pings), behaviors::each<Income>([](auto& ctx, auto m) {
                                ctx.persist(m);
                                ctx.persist(Noted{});
                              })));
  REQUIRE(total_after_sales(system, entity.stored_in(journal, "till")) == 4);
  const auto reading = behaviors::handlers(
      behaviors::each<Sold>([&seen](const auto& place, const auto&) { seen += place.entity; }),
      behaviors::ignore<Tipped>, behaviors::otherwise([&seen] { seen += '.'; }));

  (void)system.spawn(behaviors::project(
      casty::projection{.journal = journal,
                        .offset = [] { return std::uint64_t{0}; },
                        .on_event = casty::on_positioned_event<Events>(reading)}));
  system.advance(casty::duration::seconds(1));

  CHECK(seen == "till..");
}

TEST_CASE("persistence/detail/entity_handlers: otherwise gets the context of an entity") {
  test_system system;
  const auto entity = behaviors::entity(
      Takings{}, casty::on_event<Events>(applying),
      casty::on_command<Till>(&Takings::total,
                              behaviors::otherwise([](casty::entity_context<Till, Events>& ctx) {
                                ctx.persist(Sold{1});
                              })));

  CHECK(total_after_sales(system, entity.stored_in(casty::in_memory_journal(), "till")) == 3);
}

TEST_CASE("persistence/detail/entity_handlers: otherwise with auto& gets the entity_context") {
  test_system system;
  const auto entity = behaviors::entity(
      Takings{}, casty::on_event<Events>(applying),
      casty::on_command<Till>(&Takings::total,
                              behaviors::otherwise([](auto& ctx) { ctx.persist(Sold{1}); })));

  CHECK(total_after_sales(system, entity.stored_in(casty::in_memory_journal(), "till")) == 3);
}

}  // namespace shared_handlers
