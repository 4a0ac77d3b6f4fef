// Measures a radix sort as a pipeline with one actor per bit.
#include <random>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Value {
  std::int64_t number;
};

struct stage_state {
  std::int64_t left;  // values not yet received
  std::vector<std::int64_t> ones = {};
};

// Passes values on whose `bit` is 0. Keeps the others until all values have arrived.
casty::behavior<Value> stage(int bit, std::int64_t count, casty::actor_ref<Value> next) {
  return behaviors::with_state<Value>(stage_state{count},
                                      [=](stage_state& state, Value m) -> casty::outcome {
                                        if ((m.number >> bit & 1) == 0) {
                                          next.tell(m);
                                        } else {
                                          state.ones.push_back(m.number);
                                        }
                                        if (--state.left > 0) {
                                          return behaviors::same;
                                        }
                                        for (const std::int64_t value : state.ones) {
                                          next.tell(Value{value});
                                        }
                                        return behaviors::stopped;
                                      });
}

struct Start {
  casty::reply_to<std::uint64_t> reply;
};
struct Sink : casty::protocol<Value, Start> {};

struct sink_state {
  std::int64_t left;
  std::int64_t last = -1;
  std::uint64_t sum = 0;
  std::optional<casty::reply_to<std::uint64_t>> reply = {};
};

// `Start` and the values come from different actors, so any of them may arrive last.
casty::outcome end_when_all_is_there(const sink_state& state) {
  if (state.left > 0 || !state.reply) {
    return behaviors::same;
  }
  state.reply->tell(state.sum);
  return behaviors::stopped;
}

casty::behavior<Sink> sink(std::int64_t count) {
  return behaviors::with_state<Sink>(
      sink_state{count},
      [](sink_state& state, Value m) {
        bench::require(state.last <= m.number, "the values are not sorted");
        state.last = m.number;
        state.sum += static_cast<std::uint64_t>(m.number);
        --state.left;
        return end_when_all_is_there(state);
      },
      [](sink_state& state, const Start& m) {
        state.reply = m.reply;
        return end_when_all_is_there(state);
      });
}

struct Produce {
  std::int64_t count;
  int bits;
  casty::actor_ref<Sink> sink;
  casty::reply_to<std::uint64_t> reply;
};

std::int64_t drawn(std::mt19937_64& random, int bits) {
  return static_cast<std::int64_t>(random() >> (64 - bits));
}

casty::behavior<Produce> producer() {
  return behaviors::receive<Produce>([](casty::actor_context<Produce>& ctx, const Produce& m) {
    m.sink.tell(Start{m.reply});
    casty::actor_ref<Value> next = m.sink;
    for (int bit = m.bits - 1; bit >= 0; --bit) {
      next = ctx.system().spawn(stage(bit, m.count, next));
    }
    std::mt19937_64 random(1);
    for (std::int64_t each = 0; each < m.count; ++each) {
      next.tell(Value{drawn(random, m.bits)});
    }
    return behaviors::stopped;
  });
}

void radix_sort(benchmark::State& state) {
  const std::int64_t count = bench::length(50'000, 200);
  const int bits = 60;
  std::uint64_t expected = 0;
  std::mt19937_64 random(1);
  for (std::int64_t each = 0; each < count; ++each) {
    expected += static_cast<std::uint64_t>(drawn(random, bits));
  }
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto last = system.spawn(sink(count));
    const auto from = system.spawn(producer());
    const std::uint64_t sum =
        system.ask<Produce>(from, count, bits, last).within(bench::timeout_max).get();
    bench::require(sum == expected, "a value is missing");
  });
}
BENCHMARK(radix_sort)->Apply(bench::on_workers);

}  // namespace
