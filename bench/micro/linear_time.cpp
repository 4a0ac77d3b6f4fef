// Measures 100,000 steps on one pool, actor, receptionist or event stream. Code that takes linear
// time needs less than a fifth of the goal, and quadratic code several times the goal.
#include <cstddef>
#include <cstdint>
#include <exception>
#include <stdexcept>
#include <vector>

#include "casty/runtime/receptionist.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/single_run.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::actor_ref;
using casty::directive;
using casty::testkit::test_system;

struct Quit {};
struct Note {};
struct Other {};
struct Fail {};
struct Get {
  casty::reply_to<int> reply_to;
};
struct Watch {
  actor_ref<Quit> target;
  bool is_on;
};
struct Load {
  actor_ref<Get> stopped;
};
struct Member : casty::protocol<Quit, Note, Fail, Get, Watch, Load> {};
using context = casty::actor_context<Member>;

std::size_t steps() { return bench::is_tiny() ? 100 : 100'000; }

// Fails with full queues of messages and of piped replies.
void load(context& ctx, const actor_ref<Get>& stopped) {
  ctx.self().tell(Fail{});
  for (std::size_t each = 0; each < steps(); ++each) {
    ctx.self().tell(Note{});
  }
  for (std::size_t each = 0; each < steps(); ++each) {
    ctx.pipe_to_self(ctx.ask<Get>(stopped), [](const casty::result<int>&) { return Note{}; });
  }
}

casty::behavior<Member> member(std::size_t& notes) {
  return behaviors::receive<Member>(
      [](Quit) { return behaviors::stopped; },
      [&notes](Note) {
        ++notes;
        return behaviors::same;
      },
      [](Fail) -> casty::outcome { throw std::runtime_error("as requested"); },
      behaviors::ignore<Get>,
      [](context& ctx, const Watch& message) {
        message.is_on ? ctx.watch_with(message.target, Note{}) : ctx.unwatch(message.target);
        return behaviors::same;
      },
      [](context& ctx, const Load& message) {
        load(ctx, message.stopped);
        return behaviors::same;
      });
}

// A system whose actors count their `Note` messages.
struct counting_system {
  [[nodiscard]] actor_ref<Member> spawn() { return system.spawn(member(notes)); }
  [[nodiscard]] std::vector<actor_ref<Member>> spawn_many() {
    std::vector<actor_ref<Member>> actors;
    while (actors.size() < steps()) {
      actors.push_back(spawn());
    }
    system.run();
    return actors;
  }
  template <class Message>
  void tell_all(const std::vector<actor_ref<Member>>& actors, const Message& message) {
    for (const auto& each : actors) {
      each.tell(message);
    }
    system.run();
  }

  std::size_t notes = 0;
  test_system system{1, {.log = casty::log_level::off}};
};

casty::one_for_one_strategy always(directive chosen) {
  return {.decider = casty::decider([chosen](const std::exception_ptr&) { return chosen; })};
}

void routees_stop(benchmark::State& state) {
  counting_system actors;
  const auto routees = static_cast<unsigned>(2 * steps());
  const auto pool = actors.system.spawn(
      behaviors::pool(routees, [&actors](unsigned) { return member(actors.notes); }));
  actors.system.run();
  bench::measure_once(state, [&] {
    for (unsigned each = 1; each < routees; ++each) {
      pool.tell(Quit{});
    }
    actors.system.run();
  });
  actors.tell_all({pool}, Note{});
  bench::require(actors.notes == 1, "the last routee does not get the message");
}
BENCHMARK(routees_stop)->Apply(bench::single_run);

void end_watches(benchmark::State& state, bool by_stop) {
  counting_system actors;
  const auto target = actors.spawn();
  const auto watchers = actors.spawn_many();
  actors.tell_all(watchers, Watch{target, true});
  bench::measure_once(state, [&] {
    by_stop ? actors.tell_all(watchers, Quit{}) : actors.tell_all(watchers, Watch{target, false});
  });
  actors.tell_all({target}, Quit{});
  bench::require(actors.notes == 0, "a watch has not ended");
}
void watchers_stop(benchmark::State& state) { end_watches(state, true); }
BENCHMARK(watchers_stop)->Apply(bench::single_run);
void watchers_unwatch(benchmark::State& state) { end_watches(state, false); }
BENCHMARK(watchers_unwatch)->Apply(bench::single_run);

void failures_escalate(benchmark::State& state) {
  counting_system actors;
  std::vector<actor_ref<Member>> children;
  const auto spawn_children = [&](context& ctx) {
    while (children.size() < steps()) {
      children.push_back(
          ctx.spawn(behaviors::supervise(member(actors.notes), always(directive::escalate))));
    }
    return member(actors.notes);
  };
  const auto parent = actors.system.spawn(
      behaviors::supervise(behaviors::setup<Member>(spawn_children), always(directive::resume)));
  actors.system.run();
  bench::measure_once(state, [&] { actors.tell_all(children, Fail{}); });
  actors.tell_all({parent}, Note{});
  bench::require(actors.notes == 1, "the parent has not survived");
}
BENCHMARK(failures_escalate)->Apply(bench::single_run);

void restart_with_piped_replies(benchmark::State& state) {
  counting_system actors;
  const auto stopped = actors.spawn();
  actors.tell_all({stopped}, Quit{});
  const auto loaded = actors.system.spawn(
      behaviors::supervise(member(actors.notes), casty::one_for_one_strategy{}));
  bench::measure_once(state, [&] { actors.tell_all({loaded}, Load{stopped}); });
  bench::require(actors.notes == steps(), "the restart keeps the wrong messages");
}
BENCHMARK(restart_with_piped_replies)->Apply(bench::single_run);

void services_register_and_stop(benchmark::State& state) {
  using listing = casty::listing<Note>;
  std::size_t listed = 0;
  counting_system actors;
  const casty::service_key<Note> key("notes");
  const casty::receptionist receptionist(actors.system);
  const auto count = [&listed](const listing& services) {
    listed = services.size();
    return behaviors::same;
  };
  receptionist.subscribe(key, actors.system.spawn(behaviors::receive<listing>(count)));
  const auto services = actors.spawn_many();
  bench::measure_once(state, [&] {
    for (const auto& each : services) {
      receptionist.register_service(key, each);
    }
    actors.system.run();
    bench::require(listed == steps(), "a service is not listed");
    actors.tell_all(services, Quit{});
  });
  bench::require(listed == 0, "a stopped service is listed");
}
BENCHMARK(services_register_and_stop)->Apply(bench::single_run);

void subscribers_stop(benchmark::State& state) {
  counting_system actors;
  const auto subscribers = actors.spawn_many();
  bench::measure_once(state, [&] {
    for (const auto& each : subscribers) {
      actors.system.event_stream().subscribe<Note>(each);
    }
    actors.tell_all(subscribers, Quit{});
    actors.system.event_stream().publish(Note{});
    actors.system.run();
  });
  bench::require(actors.system.counts().dead == 0, "a subscription outlives its actor");
}
BENCHMARK(subscribers_stop)->Apply(bench::single_run);

void events_of_another_type(benchmark::State& state) {
  std::size_t received = 0;
  test_system system;
  casty::event_stream events = system.event_stream();
  bench::measure_once(state, [&] {
    std::vector<std::uint64_t> subscriptions;
    while (subscriptions.size() < steps()) {
      subscriptions.push_back(events.subscribe([](Note) {}));
    }
    events.subscribe([&received](Other) { ++received; });
    for (std::size_t each = 0; each < steps(); ++each) {
      events.publish(Other{});
    }
    for (const std::uint64_t each : subscriptions) {
      events.unsubscribe(each);
    }
  });
  bench::require(received == steps(), "an event is missing");
}
BENCHMARK(events_of_another_type)->Apply(bench::single_run);

}  // namespace
