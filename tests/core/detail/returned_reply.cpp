#include "casty/core/detail/returned_reply.hpp"

#include <any>
#include <array>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/probe.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::task;
using casty::detail::implies_same;
using casty::testkit::test_system;

constexpr auto moment = casty::duration::milliseconds(10);

struct Echo {
  std::string text;
  casty::reply_to<std::string> reply_to;
};
struct Count {
  unsigned bits : 4;
  casty::reply_to<long> asker;
  std::optional<int> more = {};
};
struct Take {
  casty::reply_to<std::unique_ptr<int>> reply_to;
};
struct Twice {
  casty::reply_to<int> reply_to;
  casty::reply_to<int> progress;
};
struct Tick {};
struct Built : Tick {
  explicit Built(casty::reply_to<int> asker) : reply_to(std::move(asker)) {}
  casty::reply_to<int> reply_to;
};
struct BehindBase : Tick {
  casty::reply_to<int> asker;
};
struct BehindArray {
  char symbol[4];
  casty::reply_to<int> asker;
};
using Context = casty::actor_context<Echo>;

static_assert(implies_same<void, Tick> && implies_same<task<void>, std::string>);
static_assert(implies_same<const char*, Echo> && implies_same<task<const char*>, Echo>);
static_assert(!implies_same<void, Echo> && !implies_same<task<void>, Count>);
static_assert(!implies_same<void, Twice> && !implies_same<void, Built>);
static_assert(!implies_same<void, BehindBase> && !implies_same<void, BehindArray>);
static_assert(!implies_same<int, BehindBase> && !implies_same<int, BehindArray>);
static_assert(!implies_same<int, Tick> && !implies_same<int, Twice> && !implies_same<int, Count>);
static_assert(!implies_same<std::unique_ptr<int>&, Take>);

using Asker = casty::reply_to<int>;
template <class First, class Second>
struct With {
  First first;
  Second second;
};
struct Inherited : BehindBase {};
struct BehindUnion {
  union {
    int whole;
    float real;
  };
  Asker asker;
};
struct WithGetter {
  explicit WithGetter(Asker asker) : asker_(std::move(asker)) {}
  [[nodiscard]] const Asker& reply_to() const { return asker_; }

 private:
  Asker asker_;
};
struct Money {
  template <class Number>
  constexpr Money(Number units) : cents(units * 100) {}
  long cents;
};
struct Labelled : Tick, With<std::string, int> {};

template <class... Messages>
constexpr bool need_same = ((!implies_same<void, Messages> && !implies_same<int, Messages>) && ...);
static_assert(need_same<Inherited, BehindUnion, WithGetter, Asker, std::array<Asker, 1>>);
static_assert(need_same<With<int, std::optional<Asker>>, With<int, std::vector<Asker>>>);
static_assert(need_same<With<char[200], Asker>>);
static_assert(implies_same<int, With<Money, const Asker>> && implies_same<void, Labelled>);

template <class... Fields>
constexpr bool are_no_askers = (implies_same<void, With<Fields, std::string>> && ...);
static_assert(are_no_askers<Money, std::any, char[200], int&, casty::actor_ref<Tick>>);

TEST_CASE("core/detail/returned_reply: the result reaches the reply_to in each kind of request") {
  test_system system;
  const auto actor = system.spawn(behaviors::receive<casty::protocol<Echo, Count, Take, Built>>(
      [](const Echo&) { return "converted"; }, [](const Count& m) { return long{m.bits}; },
      [](const Take&) { return std::make_unique<int>(2); }, [](const Built&) { return 3; }));

  CHECK(system.ask<Echo>(actor, "").get() == "converted");
  CHECK(system.ask(actor, [](auto reply) { return Count{1, reply}; }).get() == 1);
  CHECK(*system.ask<Take>(actor).get() == 2);
  CHECK(
      system.ask(actor, [](casty::reply_to<int> reply) { return Built(std::move(reply)); }).get() ==
      3);
}

TEST_CASE("core/detail/returned_reply: a handler that moves from its request still replies") {
  test_system system;
  const auto actor = system.spawn(behaviors::receive<Echo>([](Echo&& m) {
    const Echo taken = std::move(m);
    return taken.text;
  }));
  casty::testkit::probe<std::string> receiver(system);

  actor.tell(Echo{"nobody", casty::ignored});
  actor.tell(Echo{"actor", receiver});

  receiver.expect(std::string("actor"));
  CHECK(system.ask<Echo>(actor, "ask").get() == "ask");
}

TEST_CASE("core/detail/returned_reply: a reference to the state is copied into the reply") {
  test_system system;
  const auto actor = system.spawn(behaviors::with_state<Echo>(
      std::string(), [](std::string& all, const Echo& m) -> auto& { return all += m.text; }));

  CHECK(system.ask<Echo>(actor, "a").get() == "a");
  CHECK(system.ask<Echo>(actor, "b").get() == "ab");
}

TEST_CASE("core/detail/returned_reply: a result after an explicit reply is a dead letter") {
  test_system system;
  casty::testkit::probe<casty::dead_letter> letters(system);
  system.event_stream().subscribe<casty::dead_letter>(letters.ref());
  const auto actor = system.spawn(behaviors::receive<Echo>([](Echo&& m) {
    m.reply_to.tell("first");
    return "second";
  }));

  CHECK(system.ask<Echo>(actor, "").get() == "first");
  (void)letters.expect<casty::dead_letter>();
}

task<std::string> echo_slowly(Context& ctx, Echo m) {
  if (m.text.starts_with("slow")) {
    co_await ctx.sleep(moment);
  }
  if (m.text.ends_with("bug")) {
    throw std::runtime_error("a bug");
  }
  co_return std::move(m.text);
}

TEST_CASE("core/detail/returned_reply: a coroutine replies or fails, before and after a wait") {
  test_system system;
  const auto actor = system.spawn(
      behaviors::supervise(behaviors::receive<Echo>(&echo_slowly), casty::one_for_one_strategy{}));

  CHECK(system.ask<Echo>(actor, "bug").wait().error() == casty::errc::no_reply);
  CHECK(system.ask<Echo>(actor, "slow bug").wait().error() == casty::errc::no_reply);
  CHECK(system.ask<Echo>(actor, "fast").get() == "fast");
  CHECK(system.ask<Echo>(actor, "slow").get() == "slow");
}

TEST_CASE("core/detail/returned_reply: an exception or a stop fails the ask before its timeout") {
  test_system system;
  const auto throwing =
      system.spawn(behaviors::receive<Echo>([](const Echo& m) { return m.text.substr(9); }));
  const auto stopping =
      system.spawn(behaviors::receive<Echo>([](Context& ctx, const Echo& m) -> task<std::string> {
        ctx.stop(ctx.self());
        co_await ctx.sleep(moment);
        co_return m.text;
      }));

  CHECK(system.ask<Echo>(throwing, "").wait().error() == casty::errc::no_reply);
  CHECK(system.ask<Echo>(stopping, "").wait().error() == casty::errc::dead_target);
}

TEST_CASE("core/detail/returned_reply: the next message waits for an otherwise with a task<void>") {
  long ticks = 0;
  test_system system;
  const auto actor = system.spawn(behaviors::receive<casty::protocol<Tick, Count>>(
      [&ticks](const Count&) { return ticks; },
      behaviors::otherwise([&ticks](auto& ctx) -> task<void> {
        co_await ctx.sleep(moment);
        ++ticks;
      })));

  actor.tell(Tick{});

  CHECK(system.ask(actor, [](auto reply) { return Count{0, reply}; }).get() == 1);
}

}  // namespace
