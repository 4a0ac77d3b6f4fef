// Sends that find their entity within the turn of the sender, on a simulated node.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <numeric>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/trace.hpp"
#include "casty/simulation.hpp"
#include "runtime/scheduler/worker_pool.hpp"

namespace direct_send_test {

namespace {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;

struct Append {
  int number;
};
struct Rush {
  static constexpr bool casty_urgent = true;
  int number;
};
struct Count {
  casty::reply_to<int> reply_to;
};
struct Renew {};
struct Nap {};
// NOLINTBEGIN(bugprone-forwarding-reference-overload,bugprone-exception-escape)
// NOLINTBEGIN(performance-noexcept-move-constructor,cppcoreguidelines-noexcept-move-operations)
struct Fragile {
  Fragile() = default;
  template <class Number>
  explicit Fragile(Number&& given) : number(std::forward<Number>(given)) {}
  Fragile(const Fragile&) = default;
  Fragile(Fragile&& other) : number(other.number) {
    if (--moves_left() == 0) {
      throw std::runtime_error("as requested");
    }
  }
  Fragile& operator=(const Fragile&) = default;
  Fragile& operator=(Fragile&&) = default;
  ~Fragile() = default;

  /// The move that makes it 0 throws.
  [[nodiscard]] static int& moves_left() noexcept {
    static int left = 0;
    return left;
  }
  template <class Archive>
  void serialize(Archive& archive) {
    archive(number);
  }

  int number = 0;
};
// NOLINTEND(performance-noexcept-move-constructor,cppcoreguidelines-noexcept-move-operations)
// NOLINTEND(bugprone-forwarding-reference-overload,bugprone-exception-escape)
struct Notes : casty::protocol<Append, Rush, Count, Renew, Nap, Fragile> {};
struct Go {};

struct seen_notes {
  std::optional<casty::sharded_ref<Notes>> notes;
  std::vector<int> numbers;
  std::vector<std::string> traces;
  int counts = 0;
  std::vector<casty::errc> failures;  // of the asks of `ask_from_handler`
};

using sending = std::function<void(const casty::entity_ref<Notes>&)>;

void host_notes(simulation::node& node, seen_notes& seen, const casty::mailbox& mailbox) {
  const auto note = [&seen](int number) {
    seen.numbers.push_back(number);
    seen.traces.push_back(casty::current_traceparent());
    return behaviors::same;
  };
  const auto entity = [note, &seen](const std::string& id) {
    return behaviors::receive<Notes>(
        [note](Append m) { return note(m.number); }, [note](Rush m) { return note(m.number); },
        [note](const Fragile& m) { return note(m.number); },
        [&seen, id](Renew /*m*/) {
          seen.notes.value()[id].tell(Append{7});
          return behaviors::stopped;
        },
        [](casty::actor_context<Notes>& ctx, Nap /*m*/) -> casty::task<casty::behavior<Notes>> {
          auto sleeping = ctx.sleep(duration::seconds(10));
          co_await sleeping;
          co_return behaviors::same;
        },
        [&seen](const Count& /*m*/) {
          ++seen.counts;
          return static_cast<int>(seen.numbers.size());
        });
  };
  seen.notes = node.system().spawn(
      behaviors::sharded(entity, {.num_shards = 1, .mailbox = mailbox}), "notes");
}

[[nodiscard]] std::uint64_t routed_messages(simulation::cluster& c) {
  const auto& pool = pool_of(*casty::detail::services_of(c[0].system()));
  return pool.first_routing_thread.load()->handled;
}

// Lets a handler send to the running entity, at a time when the routing worker has no work. Returns
// the number of messages that the routing worker has handled from then on.
std::uint64_t send_from_handler(simulation::cluster& c, seen_notes& seen, const sending& send) {
  const casty::entity_ref<Notes> entity = seen.notes.value()["a"];
  (void)c[0].system().ask<Count>(entity).get();
  c.run_for(duration::milliseconds(10));
  const std::uint64_t before = routed_messages(c);
  c[0].system()
      .spawn(behaviors::receive<Go>([&](Go /*m*/) {
        send(entity);
        return behaviors::stopped;
      }))
      .tell(Go{});
  c.run_for(duration::milliseconds(10));
  return routed_messages(c) - before;
}

void ask_from_handler(simulation::cluster& c, seen_notes& seen, duration timeout) {
  const auto ask = [&seen, timeout](casty::actor_context<Go>& ctx,
                                    Go /*m*/) -> casty::task<casty::behavior<Go>> {
    auto asking = ctx.ask<Count>(seen.notes.value()["a"]).within(timeout).outcome();
    const casty::result<int> reply = co_await asking;
    seen.failures.push_back(reply ? casty::errc{} : reply.error());
    co_return behaviors::stopped;
  };
  c[0].system().spawn(behaviors::receive<Go>(ask)).tell(Go{});
  c.run_for(duration::milliseconds(10));
}

void run(void (*scenario)(simulation::cluster& c, seen_notes& seen),
         const casty::mailbox& mailbox = {}) {
  const auto program = [mailbox](simulation::node& node, seen_notes& seen) {
    host_notes(node, seen, mailbox);
  };
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    (void)simulation::run<seen_notes>({.seed = seed, .nodes = 1}, program, scenario);
  }
}

TEST_CASE("sharding/direct_send: tells of a handler pass no shard actor, and keep their order") {
  run([](simulation::cluster& c, seen_notes& seen) {
    std::vector<int> sent(500);
    std::iota(sent.begin(), sent.end(), 0);

    const std::uint64_t routed = send_from_handler(c, seen, [&](const auto& entity) {
      for (const int each : sent) {
        entity.tell(Append{each});
      }
    });

    CHECK(seen.numbers == sent);
    CHECK(routed == 0);
  });
}

TEST_CASE("sharding/direct_send: the asks of handlers pass no shard actor, also to a busy entity") {
  run([](simulation::cluster& c, seen_notes& seen) {
    (void)send_from_handler(c, seen, [](const auto& /*entity*/) {});
    const std::uint64_t before = routed_messages(c);

    ask_from_handler(c, seen, duration::seconds(60));
    const std::uint64_t to_idle = routed_messages(c) - before;
    (void)send_from_handler(c, seen, [](const auto& entity) { entity.tell(Nap{}); });
    const std::uint64_t at_nap = routed_messages(c);
    ask_from_handler(c, seen, duration::seconds(60));
    const std::uint64_t to_busy = routed_messages(c) - at_nap;
    c.run_for(duration::seconds(11));

    CHECK(seen.failures == std::vector<casty::errc>(2));
    CHECK(to_idle + to_busy == 0);
  });
}

TEST_CASE("sharding/direct_send: an entity that is behind refuses and skips the asks of handlers") {
  run([](simulation::cluster& c, seen_notes& seen) {
    (void)send_from_handler(c, seen, [](const auto& entity) { entity.tell(Nap{}); });
    seen.counts = 0;

    ask_from_handler(c, seen, duration::seconds(1));
    c.run_for(duration::seconds(3));
    ask_from_handler(c, seen, duration::seconds(60));
    c.run_for(duration::seconds(11));

    CHECK(seen.failures == std::vector{casty::errc::timeout, casty::errc::overloaded});
    CHECK(seen.counts == 0);
  });
}

TEST_CASE("sharding/direct_send: a tell does not overtake one that waits for the shard actor") {
  run([](simulation::cluster& c, seen_notes& seen) {
    const std::uint64_t routed = send_from_handler(c, seen, [&](const auto& entity) {
      entity.tell(Append{1});
      seen.notes.value()["not running"].tell(Append{0});
      entity.tell(Append{2});
      entity.tell(Append{3});
    });

    std::erase(seen.numbers, 0);
    CHECK(seen.numbers == std::vector{1, 2, 3});
    CHECK(routed >= 3);
  });
}

TEST_CASE("sharding/direct_send: an entity can send to its next incarnation") {
  run([](simulation::cluster& c, seen_notes& seen) {
    (void)send_from_handler(c, seen, [](const auto& entity) { entity.tell(Renew{}); });

    CHECK(seen.numbers == std::vector{7});
  });
}

TEST_CASE("sharding/direct_send: an urgent message overtakes the mailbox") {
  run([](simulation::cluster& c, seen_notes& seen) {
    const std::uint64_t routed = send_from_handler(c, seen, [](const auto& entity) {
      entity.tell(Append{1});
      entity.tell(Rush{2});
      entity.tell(Rush{3});
    });

    CHECK(seen.numbers == std::vector{2, 3, 1});
    CHECK(routed == 0);
  });
}

TEST_CASE("sharding/direct_send: a bounded mailbox keeps its capacity") {
  const auto scenario = [](simulation::cluster& c, seen_notes& seen) {
    const std::uint64_t routed = send_from_handler(c, seen, [](const auto& entity) {
      for (const int each : {1, 2, 3, 4}) {
        entity.tell(Append{each});
      }
    });

    CHECK(seen.numbers == std::vector{1, 2});
    CHECK(routed == 0);
  };
  run(scenario, {.capacity = 2});
}

TEST_CASE("sharding/direct_send: no subscriber runs within the send of a handler") {
  const auto scenario = [](simulation::cluster& c, seen_notes& seen) {
    bool is_sending = false;
    std::vector<bool> calls;
    casty::event_stream events = c[0].system().event_stream();
    const casty::scoped_subscription subscribed(
        events,
        events.subscribe([&](const casty::dead_letter& /*lost*/) { calls.push_back(is_sending); }));

    (void)send_from_handler(c, seen, [&](const auto& entity) {
      is_sending = true;
      for (const int each : {1, 2, 3, 4}) {
        entity.tell(Append{each});
      }
      is_sending = false;
    });

    CHECK(calls == std::vector{false, false});
  };
  run(scenario, {.capacity = 2});
}

TEST_CASE("sharding/direct_send: a message is copied, also beside a constructor template") {
  run([](simulation::cluster& c, seen_notes& seen) {
    (void)send_from_handler(c, seen, [](const auto& entity) {
      Fragile named(5);
      entity.tell(named);
    });

    CHECK(seen.numbers == std::vector{5});
  });
}

TEST_CASE("sharding/direct_send: a move that throws in the shard actor loses only its message") {
  run([](simulation::cluster& c, seen_notes& seen) {
    int lost = 0;
    for (const int failing_move : {1, 2, 3, 4, 5}) {
      for (const std::string& id : {std::string("a"), std::to_string(failing_move)}) {
        const casty::entity_ref<Notes> entity = seen.notes.value()[id];
        Fragile message(1);
        entity.tell(message);
        const std::size_t before = seen.numbers.size();
        Fragile::moves_left() = failing_move;

        const casty::result<int> count = c[0].system().ask<Count>(entity).wait();

        Fragile::moves_left() = 0;
        REQUIRE(count.has_value());
        lost += seen.numbers.size() == before ? 1 : 0;
      }
    }
    CHECK(lost == 2);  // the shard actor moves a message once, also for an entity that must start
  });
}

TEST_CASE("sharding/direct_send: a message keeps the trace of its sender") {
  run([](simulation::cluster& c, seen_notes& seen) {
    const std::string trace_id = "4bf92f3577b34da6a3ce929d0e0e4736";

    const std::uint64_t routed = send_from_handler(c, seen, [&](const auto& entity) {
      entity.tell(Append{1});
      const casty::trace_scope traced("00-" + trace_id + "-00f067aa0ba902b7-01");
      entity.tell(Append{2});
    });

    REQUIRE(seen.traces.size() == 2);
    CHECK(seen.traces[0].empty());
    CHECK(seen.traces[1].find(trace_id) != std::string::npos);
    CHECK(routed == 0);
  });
}

}  // namespace

}  // namespace direct_send_test
