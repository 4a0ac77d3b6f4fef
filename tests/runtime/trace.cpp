#include "casty/runtime/trace.hpp"

#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/observed_account.hpp"
#include "support/recorded_spans.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::duration;
using casty::testkit::test_system;
using support::a_traceparent;
using support::recorded_spans;
using paths = std::vector<std::string>;

struct Get {
  casty::reply_to<int> reply_to;
};
struct Note {};
struct Server : casty::protocol<Get, Note> {};

casty::behavior<Server> server() {
  return behaviors::receive<Server>(
      [](const Get& m) {
        m.reply_to.tell(1);
        return behaviors::same;
      },
      behaviors::ignore<Note>);
}

struct Await {};
struct Pipe {};
struct Piped {};
struct Stash {};
struct Unstash {};
struct Later {};
struct Break {};
struct Begin {};
struct Client : casty::protocol<Await, Pipe, Piped, Stash, Unstash, Later, Break, Begin> {};
using context = casty::actor_context<Client>;
using handling = casty::task<casty::behavior<Client>>;

casty::behavior<Client> client(const casty::actor_ref<Server>& to) {
  return behaviors::receive<Client>(
      [to](context& ctx, Await) -> handling {
        (void)co_await ctx.ask<Get>(to);
        co_await ctx.sleep(duration::seconds(1));
        to.tell(Note{});
        co_return behaviors::same;
      },
      [to](context& ctx, Pipe) {
        ctx.pipe_to_self(ctx.ask<Get>(to), [](const casty::result<int>&) { return Piped{}; });
        return behaviors::same;
      },
      behaviors::ignore<Piped>,
      [](context& ctx, Stash) {
        ctx.stash(Piped{});
        return behaviors::same;
      },
      [](context& ctx, Unstash) {
        ctx.unstash_all();
        return behaviors::same;
      },
      [](context& ctx, Later) {
        ctx.timers().once("later", Piped{}, duration::milliseconds(1));
        return behaviors::same;
      },
      [](Break) -> casty::behavior<Client> { throw std::runtime_error("broken"); },
      [to](context& ctx, Begin) -> handling {
        {
          const casty::trace_scope scope(a_traceparent);
          co_await ctx.sleep(duration::seconds(1));
          (void)co_await ctx.ask<Get>(to);
        }
        to.tell(Note{});
        co_return behaviors::same;
      });
}

// Untraced messages surround those of `act`, and must get no span.
template <class Act>
void check_paths(const paths& expected, const Act& act) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    recorded_spans spans;
    test_system system(seed, {.workers = 2, .log = casty::log_level::off});
    casty::set_tracing(system, spans.options());
    const auto to = system.spawn(server());
    const auto traced = system.spawn(client(to));
    const auto other = system.spawn(client(to));

    other.tell(Await{});
    traced.tell(Pipe{});
    act(system, traced);
    traced.tell(Await{});
    other.tell(Pipe{});
    system.advance(duration::seconds(10));

    CHECK(spans.paths() == expected);
  }
}

template <class Message>
void tell_traced(const casty::actor_ref<Client>& to) {
  const casty::trace_scope scope(a_traceparent);
  to.tell(Message{});
}

TEST_CASE("runtime/trace: a trace continues after an await, and in a piped reply") {
  check_paths({"aa/Await", "aa/Await/Get", "aa/Await/Note"},
              [](auto& /*system*/, const auto& to) { tell_traced<Await>(to); });
  check_paths({"aa/Pipe", "aa/Pipe/Get", "aa/Pipe/Piped"},
              [](auto& /*system*/, const auto& to) { tell_traced<Pipe>(to); });
}

TEST_CASE("runtime/trace: a stashed message keeps its trace, and a timer has none") {
  check_paths({"aa/Later", "aa/Stash", "aa/Stash/Piped"}, [](auto& /*system*/, const auto& to) {
    tell_traced<Stash>(to);
    to.tell(Unstash{});
    tell_traced<Later>(to);
  });
}

TEST_CASE("runtime/trace: a scope in a handler spans its awaits, and reaches no other actor") {
  check_paths({"aa/Get"}, [](auto& /*system*/, const auto& to) { to.tell(Begin{}); });
}

TEST_CASE("runtime/trace: a trace passes a router, and includes the journal") {
  check_paths({"aa/Note", "aa/Note/Note"}, [](auto& system, const auto& /*to*/) {
    const auto pool = system.spawn(behaviors::pool(2, server()));
    const casty::trace_scope scope(a_traceparent);
    pool.tell(Note{});
  });
  check_paths({"aa/Deposit", "aa/Deposit/journal persist"}, [](auto& system, const auto& /*to*/) {
    const auto account = system.spawn(observed::account("a", casty::in_memory_journal()));
    CHECK(system.template ask<observed::Deposit>(account, 1).get() == 1);
    const casty::trace_scope scope(a_traceparent);
    CHECK(system.template ask<observed::Deposit>(account, 1).get() == 2);
  });
}

TEST_CASE("runtime/trace: a span has its actor, its times and its error") {
  recorded_spans spans;
  test_system system(1, {.log = casty::log_level::off});
  casty::set_tracing(system, spans.options());
  const auto to = system.spawn(server(), "server");
  const auto failing = system.spawn(client(to), "failing");
  const auto stopped = system.spawn(client(to), "stopped");

  failing.tell(Await{});
  tell_traced<Break>(failing);
  system.advance(duration::seconds(2));
  tell_traced<Await>(stopped);
  system.advance(duration::milliseconds(300));
  system.stop(stopped);
  system.drain();

  REQUIRE(spans.entries.size() == 3);
  CHECK(spans.entries[0].trace_id == "0123456789abcdef00000000000000ff");
  CHECK(spans.entries[0].actor == "/user/failing");
  CHECK(spans.entries[0].waited == duration::seconds(1));
  CHECK(spans.entries[0].error == "broken");
  CHECK(spans.entries[2].took == duration::milliseconds(300));
  CHECK(spans.entries[2].error.starts_with("the actor has stopped"));
}

TEST_CASE("runtime/trace: traced and other messages of one sender keep their order") {
  std::vector<int> received;
  test_system system(1, {.workers = 1});
  const auto receiver = system.spawn(behaviors::receive<int>([&](int number) {
    received.push_back(casty::current_traceparent() == a_traceparent ? -number : number);
    return behaviors::same;
  }));
  const auto sender = system.spawn(behaviors::receive<Note>([receiver](Note) {
    for (int number = 1; number <= 4; ++number) {
      const casty::trace_scope scope(number % 2 == 0 ? a_traceparent : "");
      receiver.tell(number);
    }
    return behaviors::same;
  }));

  sender.tell(Note{});
  system.drain();

  CHECK(received == std::vector{1, -2, 3, -4});
}

TEST_CASE("runtime/trace: an invalid or unsampled traceparent has no effect") {
  const std::string valid = a_traceparent;
  const std::string ids = valid.substr(2, 51);
  for (const std::string& each :
       {std::string(), valid + "-", valid.substr(1), "ff" + ids + "01", "00" + ids + "00",
        "00" + ids + "0G", "01" + ids + "01x", "00-" + std::string(32, '0') + valid.substr(35),
        valid.substr(0, 36) + std::string(16, '0') + "-01", "00-A" + valid.substr(4)}) {
    CAPTURE(each);
    const casty::trace_scope scope(each);
    CHECK(casty::current_traceparent().empty());
  }
  const casty::trace_scope later_version("01" + ids + "09-more");
  CHECK(casty::current_traceparent() == valid);
}

TEST_CASE("runtime/trace: a scope keeps the known flags, and restores the outer ones") {
  const std::string ids(a_traceparent, 53);
  const casty::trace_scope outer(ids + "03");
  {
    const casty::trace_scope inner(ids + "fe", casty::unsampled_trace::pass_on);
    CHECK(casty::current_traceparent() == ids + "02");
  }
  CHECK(casty::current_traceparent() == ids + "03");
}

TEST_CASE("runtime/trace: the configured share of asks begins a trace") {
  for (const double share : {0.0, 0.25, 1.0}) {
    recorded_spans spans;
    test_system system(1);
    casty::set_tracing(system, spans.options(share));
    const auto to = system.spawn(server());

    for (int count = 0; count < 400; ++count) {
      (void)system.ask<Get>(to).get();
      to.tell(Note{});
    }
    system.drain();

    CHECK(static_cast<double>(spans.entries.size()) == doctest::Approx(400 * share).epsilon(0.25));
    CHECK(spans.paths() == paths(spans.entries.size(), "Get"));
    CHECK_THROWS_AS(casty::set_tracing(system, {.share = share + 1.5}), casty::error);
  }
}

}  // namespace
