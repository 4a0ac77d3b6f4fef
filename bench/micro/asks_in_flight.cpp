// Measures asks between two actors on the same worker, with one hundred pending asks at a time.
#include <vector>

#include "support/meter.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Get {
  std::int64_t number;
  casty::reply_to<std::int64_t> reply;
};

casty::behavior<Get> server() {
  return behaviors::receive<Get>([](const Get& m) {
    m.reply.tell(m.number + 1);
    return behaviors::same;
  });
}

struct Start {
  std::int64_t count;
  casty::reply_to<bench::cost> reply;
};
struct Answer {
  std::int64_t number;
};
struct Client : casty::protocol<Start, Answer> {};

constexpr std::int64_t window = 100;

struct round_trips {
  std::int64_t asked = 0;
  std::int64_t answered = 0;
  std::int64_t wanted = 0;
  std::int64_t sum = 0;
  bench::lap lap;
};

// A single handler awaits the oldest ask, and then sends another one.
casty::behavior<Client> awaiting(round_trips& progress, casty::actor_ref<Get> from) {
  using handling = casty::task<casty::behavior<Client>>;
  return behaviors::receive<Client>(
      [&progress, from](casty::actor_context<Client>& ctx, Start m) -> handling {
        progress.lap.begin(m.reply);
        std::vector<casty::pending<std::int64_t>> under_way;
        under_way.reserve(window);
        for (std::int64_t number = 0; number < std::min(window, m.count); ++number) {
          under_way.push_back(ctx.ask<Get>(from, number));
        }
        for (std::int64_t number = window; number < m.count; ++number) {
          auto& oldest = under_way[static_cast<std::size_t>(number % window)];
          progress.sum += co_await std::move(oldest);
          oldest = ctx.ask<Get>(from, number);
        }
        for (auto& each : under_way) {
          progress.sum += co_await std::move(each);
        }
        progress.lap.end();
        co_return behaviors::same;
      },
      behaviors::ignore<Answer>);
}

void ask_next(casty::actor_context<Client>& ctx, round_trips& progress,
              casty::actor_ref<Get> from) {
  ctx.pipe_to_self(ctx.ask<Get>(from, progress.asked++),
                   [](casty::result<std::int64_t> answer) { return Answer{*answer}; });
}

// Each reply is a message, whose handler sends the next ask.
casty::behavior<Client> piping(round_trips& progress, casty::actor_ref<Get> from) {
  return behaviors::receive<Client>(
      [&progress, from](casty::actor_context<Client>& ctx, const Start& m) {
        progress.asked = 0;
        progress.answered = 0;
        progress.wanted = m.count;
        progress.lap.begin(m.reply);
        while (progress.asked < std::min(window, m.count)) {
          ask_next(ctx, progress, from);
        }
        return behaviors::same;
      },
      [&progress, from](casty::actor_context<Client>& ctx, Answer m) {
        progress.sum += m.number;
        if (progress.asked < progress.wanted) {
          ask_next(ctx, progress, from);
        }
        if (++progress.answered == progress.wanted) {
          progress.lap.end();
        }
        return behaviors::same;
      });
}

void measure(benchmark::State& state,
             casty::behavior<Client> (*client)(round_trips&, casty::actor_ref<Get>)) {
  round_trips progress;
  casty::actor_system system(bench::one_worker());
  const auto asks = system.spawn(client(progress, system.spawn(server())));
  bench::measure(state, 1, 1'000'000, [&](std::int64_t count) {
    progress.sum = 0;
    const auto spent = system.ask<Start>(asks, count).within(bench::timeout_max).get();
    bench::require(progress.sum == count * (count + 1) / 2, "a reply is wrong");
    return spent;
  });
}

void asks_in_flight_awaited(benchmark::State& state) { measure(state, awaiting); }
BENCHMARK(asks_in_flight_awaited)->Apply(bench::nanoseconds);

void asks_in_flight_piped(benchmark::State& state) { measure(state, piping); }
BENCHMARK(asks_in_flight_piped)->Apply(bench::nanoseconds);

}  // namespace
