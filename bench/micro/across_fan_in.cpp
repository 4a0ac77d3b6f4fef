// Measures the cost of a message from several actors on one core to one actor on another core. The
// unit is the transfer time of a cache line between the two cores.
#include <vector>

#include "support/two_cores.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Item {
  std::int64_t value;
};
struct Sink : casty::protocol<Item> {};

struct flood {
  std::int64_t left = 0;  // items not yet received
  std::int64_t sum = 0;
  bench::lap lap;
};

casty::behavior<Sink> sink(flood& progress) {
  return behaviors::receive<Sink>([&progress](Item m) {
    progress.sum += m.value;
    if (--progress.left == 0) {
      progress.lap.end();
    }
    return behaviors::same;
  });
}

struct Send {
  std::int64_t left;
};

// Sends `burst` items per turn, so that the senders alternate.
casty::behavior<Send> sender(casty::actor_ref<Sink> to, std::int64_t burst) {
  return behaviors::receive<Send>([=](casty::actor_context<Send>& ctx, Send m) {
    const std::int64_t now = std::min(m.left, burst);
    for (std::int64_t each = 0; each < now; ++each) {
      to.tell(Item{1});
    }
    if (m.left > now) {
      ctx.self().tell(Send{m.left - now});
    }
    return behaviors::same;
  });
}

struct Start {
  std::int64_t items;  // per sender
  casty::reply_to<bench::cost> reply;
};
struct Starter : casty::protocol<Start> {};

// The senders are children of this actor, and therefore run on its worker.
casty::behavior<Starter> starter(flood& progress, casty::actor_ref<Sink> to, std::int64_t senders,
                                 std::int64_t burst) {
  return behaviors::setup<Starter>([=, &progress](casty::actor_context<Starter>& ctx) {
    std::vector<casty::actor_ref<Send>> actors;
    for (std::int64_t each = 0; each < senders; ++each) {
      actors.push_back(ctx.spawn(sender(to, burst)));
    }
    return behaviors::receive<Starter>([&progress, actors](const Start& m) {
      progress.lap.begin(m.reply);
      for (const auto& each : actors) {
        each.tell(Send{m.items});
      }
      return behaviors::same;
    });
  });
}

void across(benchmark::State& state, std::int64_t senders, std::int64_t burst,
            bench::placement actors = bench::placement::apart) {
  flood progress;
  bench::two_workers workers(actors);
  casty::actor_system& system = workers.system;
  const auto to = system.spawn(sink(progress));
  const auto from = system.spawn(starter(progress, to, senders, burst));
  // The programs of other libraries count the messages of the senders to themselves, too.
  const std::int64_t per_item = actors == bench::placement::free ? 2 : 1;
  bench::measure_in_lines(state, per_item * senders, 1'000'000, [&](std::int64_t messages) {
    const std::int64_t items = messages / per_item;
    progress.left = items;
    progress.sum = 0;
    const auto spent = system.ask<Start>(from, items / senders).within(bench::timeout_max).get();
    bench::require(progress.sum == items, "an item is missing");
    return spent;
  });
}

void across_fan_in(benchmark::State& state) { across(state, state.range(0), 1); }
BENCHMARK(across_fan_in)->Apply(bench::nanoseconds)->ArgName("senders")->Arg(1)->Arg(100);

void placed_fan_in(benchmark::State& state) {
  across(state, state.range(0), 1, bench::placement::free);
}
BENCHMARK(placed_fan_in)->Apply(bench::nanoseconds)->ArgName("senders")->Arg(100);

void across_stream(benchmark::State& state) { across(state, 1, 64); }
BENCHMARK(across_stream)->Apply(bench::nanoseconds);

}  // namespace
