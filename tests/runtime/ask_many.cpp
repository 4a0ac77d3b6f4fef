#include "casty/runtime/ask_many.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/receptionist.hpp"
#include "casty/testkit/behavior_kit.hpp"
#include "runtime/state/worker.hpp"
#include "support/scripted_actor.hpp"
#include "support/seeds.hpp"

namespace {

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;
using namespace support::scripted;
using casty::errc;
using casty::result;
using casty::testkit::test_system;
using targets = std::vector<casty::actor_ref<Get>>;
using results = std::vector<result<int>>;

std::string shown(const result<int>& reply) {
  return reply ? std::to_string(*reply) : reply.exception().what();
}
std::string shown(const result<results>& all) {
  std::string text;
  for (const result<int>& each : all.value()) {
    text += (text.empty() ? "" : " ");
    text += each ? std::to_string(*each) : std::string(casty::to_string(each.error()));
  }
  return text;
}

struct World {
  casty::actor_ref<Get> stopped() {
    const auto made = system.spawn(replying(0), "gone");
    system.stop(made);
    system.run();
    return made;
  }

  kept_replies kept;
  test_system system{1, {.workers = 2, .log = casty::log_level::off}};
  casty::actor_ref<Asker> actor = system.spawn(asker());
  casty::actor_ref<Get> one = system.spawn(replying(1));
  casty::actor_ref<Get> two = system.spawn(replying(2));
  casty::actor_ref<Get> silent = system.spawn(keeping(kept), "silent");
  casty::actor_ref<Get> careless = system.spawn(behaviors::receive<Get>(behaviors::ignore<Get>));
  casty::actor_ref<Get> dead = stopped();
};

// Checks the result of `ask`, and its time, with each way to wait for it.
template <class Ask>
void check_ways(World& world, const Ask& ask, const std::string& expected, casty::duration time) {
  std::optional<std::string> seen;
  const auto note = [&](const auto& reply) { seen = shown(reply); };
  casty::duration start = world.system.now();
  const auto check = [&](const std::string& way) {
    CAPTURE(way);
    world.system.run_until([&] { return seen.has_value(); }, 1min);
    CHECK(std::exchange(seen, {}).value_or("nothing") == expected);
    CHECK((world.system.now() - start).count() == time.count());
    start = world.system.now();
  };
  note(ask(world.system).wait());
  check("wait");
  ask(world.system).then(note);
  check("then");
  world.actor.tell(Run{[&](context& ctx) { ctx.pipe_to_self(ask(ctx), note); }});
  check("pipe");
  world.actor.tell(Run{[&](context& ctx) { ctx.pipe_to_self("key", ask(world.system), note); }});
  check("piped future");
  world.actor.tell(Await{[&](context& ctx) -> casty::task<void> {
    auto asked = ask(ctx);
    const auto reply = co_await asked.outcome();
    note(reply);
  }});
  check("await");
  world.system.run();
  CHECK(world.system.balanced());
}

auto all_of(const targets& refs) {
  return [refs](auto& from) { return from.template ask_all<Get>(refs).within(7s); };
}
auto any_of(const targets& refs) {
  return [refs](auto& from) { return from.template ask_any<Get>(refs).within(7s); };
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: ask_all has a result for each target, in order") {
  check_ways(*this, all_of({two, dead, one, careless, two}), "2 dead_target 1 no_reply 2", 0s);
  check_ways(*this, all_of({}), "", 0s);
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: ask_all has the replies so far at its deadline") {
  check_ways(*this, all_of({silent, one, silent}), "timeout 1 timeout", 7s);

  CHECK(shown(system.ask_all<Get>({silent}).get()[0]) ==
        "casty: timeout: Get to /user/silent after 5 s");
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: ask_any takes the first reply, not a failure") {
  check_ways(*this, any_of({dead, careless, silent, two}), "2", 0s);
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: the error of ask_any has the reason") {
  const std::string request = ": Get to any of 2 targets";
  const std::string cause = " failed, the first with dead_target: Get to /user/gone";

  check_ways(*this, any_of({dead, dead}), "casty: dead_target" + request + ": 2" + cause, 0s);
  check_ways(*this, any_of({dead, careless}), "casty: no_reply" + request + ": 2" + cause, 0s);
  check_ways(*this, any_of({silent, dead}), "casty: timeout" + request + " after 7 s: 1" + cause,
             7s);
  check_ways(*this, any_of({}),
             "casty: dead_target: Get to any of 0 targets: the range of targets is empty", 0s);
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: the later replies of ask_any are not dead letters") {
  check_ways(*this, any_of({silent, one, one}), "1", 0s);

  for (const auto& each : kept) {
    each.tell(3);
  }
  system.run();

  CHECK(system.counts().dead == 0);
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: targets see the deadline, unless the ask is dropped") {
  actor.tell(Run{[&](context& ctx) {
    ctx.pipe_to_self(ctx.ask_all<Get>({silent}).within(20s), [](const auto&) {});
    (void)ctx.ask_all<Get>({silent});
  }});

  system.advance(9s);
  CHECK_FALSE(kept.at(0).is_late());
  system.advance(2s);

  CHECK(kept.at(0).is_late());
  CHECK_FALSE(kept.at(1).is_late());
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: the deadline holds if the handler awaits later") {
  std::string seen;
  actor.tell(Await{[&](context& ctx) -> casty::task<void> {
    auto asked = ctx.ask_all<Get>({one, silent}).within(1s);
    co_await ctx.sleep(2s);
    kept.at(0).tell(3);
    const results all = co_await asked;
    seen = shown(all);
  }});

  system.advance(3s);

  CHECK(seen == "1 timeout");
}

struct Survey {
  casty::reply_to<std::string> reply_to;
};
struct AwaitSurvey {
  casty::reply_to<std::string> reply_to;
};
struct Peer : casty::protocol<Survey, AwaitSurvey, Get> {};

casty::behavior<Peer> peer(casty::actor_ref<Get> other) {
  return behaviors::receive<Peer>(
      [other](casty::actor_context<Peer>& ctx, const Survey& m) {
        ctx.pipe_to_self(ctx.ask_all<Get>({ctx.self(), other}),
                         [m](const auto& all) { m.reply_to.tell(shown(all)); });
        return behaviors::same;
      },
      [other](casty::actor_context<Peer>& ctx,
              AwaitSurvey m) -> casty::task<casty::behavior<Peer>> {
        const targets both{ctx.self(), other};
        const results all = co_await ctx.ask_all<Get>(both);
        const results own = co_await ctx.ask_all<Get>(std::span(both).first(1));
        m.reply_to.tell(shown(all) + ", " + shown(own));
        co_return behaviors::same;
      },
      [](const Get& m) {
        m.reply_to.tell(9);
        return behaviors::same;
      });
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: the asker replies to itself, unless it awaits") {
  casty::testkit::behavior_kit<Peer> kit(system, peer(one));

  CHECK(kit.ask<Survey>().value() == "9 1");
  CHECK(kit.ask<AwaitSurvey>().value() == "would_block 1, would_block");
  kit.expect_no_effects();
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: the targets may be any range of refs") {
  const casty::actor_ref<Get> built_in[] = {one, two};
  const std::map<int, casty::actor_ref<Get>> by_number{{1, one}, {2, two}};
  const auto is_two = [&](const auto& each) { return each == two; };
  const casty::service_key<Get> key("numbers");
  const casty::receptionist services(system);
  services.register_service(key, one);

  CHECK(shown(system.ask_all<Get>(built_in).get()) == "1 2");
  CHECK(shown(system.ask_all<Get>(std::array{one, two}).get()) == "1 2");
  CHECK(shown(system.ask_all<Get>(std::set{one, one}).get()) == "1");
  CHECK(shown(system.ask_all<Get>(std::views::values(by_number)).get()) == "1 2");
  CHECK(shown(system.ask_all<Get>(built_in | std::views::filter(is_two)).get()) == "2");
  CHECK(shown(system.ask_all<Get>(services.find(key).get()).get()) == "1");
  CHECK(shown(system.ask_all<Get>({system.spawn(peer(one))}).get()) == "9");
  CHECK(system.ask_all<Get>({}).get().empty());
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: a mailbox that throws fails only its own target") {
  const auto tight = system.spawn(replying(3), {}, {.mailbox = {1, casty::overflow::throw_error}});
  system.run();

  check_ways(*this, all_of({tight, tight, one}), "3 mailbox_full 1", 0s);
}

template <class Value>
struct Echo {
  Value value;
  casty::reply_to<Value> reply_to;
};
template <class Value>
casty::behavior<Echo<Value>> echo() {
  return behaviors::receive<Echo<Value>>([](Echo<Value>&& m) {
    m.reply_to.tell(std::move(m.value));
    return behaviors::same;
  });
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: each target gets a copy of a temporary field") {
  const auto to = system.spawn(echo<std::string>());

  const auto all = system.ask_all<Echo<std::string>>({to, to}, std::string(50, 'a')).get();

  CHECK(all[0].value().size() == 50);
  CHECK(all[1].value().size() == 50);
  CHECK(system.ask_any<Echo<std::string>>({to, to}, "literal").get() == "literal");
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: a reply may be false, empty or move-only") {
  struct Nothing {};
  using boxes = std::deque<std::unique_ptr<int>>;  // its move constructor may throw
  struct Pack {
    casty::reply_to<boxes> reply_to;
  };
  const auto packer = system.spawn(behaviors::receive<Pack>([](const Pack& m) {
    m.reply_to.tell(boxes(3));
    return behaviors::same;
  }));

  CHECK(system.ask_all<Pack>({packer, packer}).get()[1].value().size() == 3);
  CHECK(system.ask_any<Pack>({packer, packer}).get().size() == 3);
  CHECK_FALSE(system.ask_all<Echo<bool>>({system.spawn(echo<bool>())}, false).get()[0].value());
  CHECK(system.ask_any<Echo<Nothing>>({system.spawn(echo<Nothing>())}, Nothing{}).wait());
}

// Refuses its third copy. The `use_count` of its counter shows the living ones.
struct Fragile {
  Fragile() = default;
  Fragile(const Fragile& other) : copies(other.copies) {
    if (++*copies == 3) {
      throw std::runtime_error("no copy");
    }
  }
  Fragile(Fragile&&) noexcept = default;

  std::shared_ptr<int> copies = std::make_shared<int>(0);
};

TEST_CASE_FIXTURE(World, "runtime/ask_many: a copy that throws drops the earlier asks") {
  const std::vector refs(4, system.spawn(echo<Fragile>()));
  const Fragile of_thread;
  const Fragile of_actor;

  CHECK_THROWS_WITH((void)system.ask_all<Echo<Fragile>>(refs, of_thread), "no copy");
  actor.tell(Run{[&](context& ctx) { (void)ctx.ask_any<Echo<Fragile>>(refs, of_actor); }});
  system.run();

  CHECK(of_thread.copies.use_count() == 1);
  CHECK(of_actor.copies.use_count() == 1);
  CHECK(system.counts().dead_of(casty::dead_letter_reason::late_reply) == 4);
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: the replies so far end with the asker") {
  using Share = Echo<std::shared_ptr<int>>;
  const auto token = std::make_shared<int>();
  std::vector<casty::reply_to<std::shared_ptr<int>>> open;
  const std::vector refs{system.spawn(echo<std::shared_ptr<int>>()),
                         system.spawn(behaviors::receive<Share>([&](const Share& m) {
                           open.push_back(m.reply_to);
                           return behaviors::same;
                         }))};
  actor.tell(Run{[&](context& ctx) {
    ctx.pipe_to_self("key", ctx.ask_all<Share>(refs, token), [](const auto&) { CHECK(false); });
  }});
  system.run();
  CHECK(token.use_count() == 2);

  SUBCASE("restart") {
    actor.tell(Run{[](context&) { throw std::runtime_error("failed"); }});
  }
  SUBCASE("cancel") {
    actor.tell(Run{[](context& ctx) { ctx.cancel_pipe("key"); }});
  }
  SUBCASE("stop while it awaits") {
    actor.tell(Await{[&](context& ctx) -> casty::task<void> {
      (void)co_await ctx.ask_all<Share>(refs, token);
    }});
    system.run();
    system.stop(actor);
  }
  system.run();

  CHECK(token.use_count() == 1);
  open.clear();
  system.advance(10s);
}

TEST_CASE("runtime/ask_many: a future keeps its replies beyond the end of the system") {
  auto world = std::make_unique<World>();
  auto asked = world->system.ask_all<Get>({world->one, world->silent});
  world->system.run();
  const kept_replies kept = world->kept;

  world.reset();

  CHECK(shown(asked.get()) == "1 system_terminated");
}

TEST_CASE_FIXTURE(World, "runtime/ask_many: it takes 100,000 targets") {
  const targets many(100'000, one);
  std::size_t count = 0;

  actor.tell(Run{[&](context& ctx) {
    ctx.pipe_to_self(ctx.ask_all<Get>(many), [&](const auto& all) { count = all.value().size(); });
  }});
  system.run();

  CHECK(count == many.size());
  CHECK(system.ask_all<Get>(many).get().back().value() == 1);
}

TEST_CASE("runtime/ask_many: the result follows an asker that migrates") {
  int migrations = 0;
  const auto scenario = [&](test_system& system, kept_replies& kept) {
    const targets refs{system.spawn(replying(1)), system.spawn(keeping(kept))};
    int complete = 0;
    const Run survey{[&](context& ctx) {
      const auto* const home = casty::detail::worker::current();
      ctx.pipe_to_self(ctx.ask_all<Get>(refs), [&, home](const auto& all) {
        migrations += casty::detail::worker::current() == home ? 0 : 1;
        complete += shown(all) == "1 timeout" ? 1 : 0;
      });
    }};

    system.spawn(asker()).tell(Run{[&](context& ctx) {
      for (int children = 0; children < 8; ++children) {
        const auto child = ctx.spawn(asker());
        for (int each = 0; each < 20; ++each) {
          child.tell(survey);
        }
      }
    }});
    system.advance(6s);

    CHECK(complete == 160);
  };
  support::under_seeds<kept_replies>(scenario, 3);
  CHECK(migrations > 0);
}

TEST_CASE("runtime/ask_many: replies of several threads race with the deadline and the release") {
  casty::actor_system system({.workers = 2, .log = casty::log_level::off});
  const targets refs{system.spawn(replying(1)), system.spawn(replying(1))};

  for (int round = 0; round < 500; ++round) {
    const std::chrono::microseconds timeout(round % 50);
    (void)system.ask_all<Get>(refs);
    system.ask_any<Get>(refs).within(timeout).then([](const result<int>&) {});

    for (const result<int>& each : system.ask_all<Get>(refs).within(timeout).get()) {
      CHECK((each.value_or(0) == 1 || each.error() == errc::timeout));
    }
    CHECK(system.ask_any<Get>(refs).within(1min).get() == 1);
  }
}

}  // namespace
