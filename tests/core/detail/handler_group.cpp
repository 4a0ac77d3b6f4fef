#include "casty/core/detail/handler_group.hpp"

#include <memory>
#include <stdexcept>
#include <type_traits>
#include <utility>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::testkit::test_system;

struct Add {
  int amount;
};
struct Get {
  casty::reply_to<int> reply_to;
};
struct Flip {};
struct Counter : casty::protocol<Add, Get, Flip> {};

struct Sum {
  int value = 0;
  void add(Add m) { value += m.amount; }
  [[nodiscard]] int get(const Get& /*m*/) const { return value; }
};

constexpr auto add = [](auto& /*ctx*/, Sum& sum, Add m) { sum.value += m.amount; };
constexpr auto get = [](const Sum& sum, const Get&) { return sum.value; };
constexpr auto counting = behaviors::handlers(add, behaviors::handlers(), behaviors::handlers(get));
constexpr auto members = behaviors::handlers(&Sum::add, behaviors::handlers(&Sum::get));
constexpr auto rest = behaviors::handlers(behaviors::otherwise([] {}));

static_assert(std::is_same_v<decltype(counting), const decltype(behaviors::handlers(add, get))>);
static_assert(std::is_empty_v<decltype(behaviors::handlers(counting, rest, behaviors::stash<int>,
                                                           behaviors::each<Add>(add)))>);

TEST_CASE("core/detail/handler_group: grouped and plain handlers give the same dispatch table") {
  const auto grouped = behaviors::with_state<Counter>(Sum{}, counting, behaviors::ignore<Flip>);
  const auto plain = behaviors::with_state<Counter>(Sum{}, add, get, behaviors::ignore<Flip>);

  CHECK(grouped.operations() == plain.operations());
}

behavior<Counter> flipping(Sum start) {
  return behaviors::setup<Counter>([start](auto&) {
    return behaviors::with_state<Counter>(start, counting, [](Sum& sum, Flip) {
      if (sum.value == 0) {
        throw std::runtime_error("nothing to flip");
      }
      return flipping(Sum{-sum.value});
    });
  });
}

TEST_CASE("core/detail/handler_group: a group stays in effect after a transition and a restart") {
  test_system system;
  const auto counter =
      system.spawn(behaviors::supervise(flipping(Sum{5}), casty::one_for_one_strategy{}));

  counter.tell(Flip{});
  counter.tell(Add{5});
  CHECK(system.ask<Get>(counter).get() == 0);

  counter.tell(Flip{});
  counter.tell(Add{1});
  CHECK(system.ask<Get>(counter).get() == 6);
}

TEST_CASE("core/detail/handler_group: member functions serve two protocols and two states") {
  struct Derived : Sum {};
  test_system system;
  const auto wide = system.spawn(behaviors::with_state<Counter>(Sum{1}, rest, members));
  const auto narrow =
      system.spawn(behaviors::with_state<casty::protocol<Get, Add>>(Derived{}, members));

  wide.tell(Add{2});
  wide.tell(Flip{});
  narrow.tell(Add{7});

  CHECK(system.ask<Get>(wide).get() == 3);
  CHECK(system.ask<Get>(narrow).get() == 7);
}

auto owning(int value) {
  return behaviors::handlers(
      behaviors::each<Get>([held = std::make_unique<int>(value)](const auto&) { return *held; }),
      rest);
}
constexpr auto constant(int value) {
  return behaviors::handlers([value](const Get&) { return value; }, rest,
                             behaviors::each<Add>([](auto) {}));
}

TEST_CASE(
    "core/detail/handler_group: captures survive beside empty handlers, also move-only ones") {
  static constexpr auto seven = constant(7);
  test_system system;
  auto unique = behaviors::receive<Counter>(behaviors::handlers(owning(3)));

  CHECK_THROWS_AS((void)behavior<Counter>(unique), casty::error);
  CHECK(system.ask<Get>(system.spawn(std::move(unique))).get() == 3);
  CHECK(system.ask<Get>(system.spawn(behaviors::receive<Counter>(seven))).get() == 7);
  CHECK(system.ask<Get>(system.spawn(behaviors::receive<Counter>(constant(9)))).get() == 9);
}

struct Tracked {
  explicit Tracked(int& count) : moves(&count) {}
  Tracked(Tracked&& other) noexcept : moves(other.moves) { ++*moves; }
  int* moves;
};

TEST_CASE("core/detail/handler_group: a group adds no move of the state") {
  int plain = 0;
  int grouped = 0;

  (void)behaviors::with_state<Flip>(Tracked(plain), behaviors::ignore<Flip>);
  (void)behaviors::with_state<Flip>(Tracked(grouped), rest);

  CHECK(grouped == plain);
}

TEST_CASE(
    "core/detail/handler_group: a group receives terminated, and unhandled does not fall through") {
  using Watcher = casty::protocol<casty::terminated, Flip>;
  int ends = 0;
  int others = 0;
  test_system system;
  const auto watching = behaviors::handlers([&ends](const casty::terminated&) {
    ++ends;
    return behaviors::unhandled;
  });

  (void)system.spawn(behaviors::setup<Watcher>([&](casty::actor_context<Watcher>& ctx) {
    const auto child = ctx.spawn(flipping({}));
    ctx.watch(child);
    ctx.stop(child);
    return behaviors::receive<Watcher>(watching, behaviors::otherwise([&others] { ++others; }));
  }));
  system.drain();

  CHECK(ends == 1);
  CHECK(others == 0);
}

}  // namespace
