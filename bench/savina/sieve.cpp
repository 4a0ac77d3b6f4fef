// Measures a prime sieve as a pipeline of actors, which grows with the number of primes.
#include <algorithm>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Number {
  std::int64_t value;
};
struct Exit {
  std::int64_t primes;  // number of primes in the previous filters
  casty::reply_to<std::int64_t> reply;
};
struct Filter : casty::protocol<Number, Exit> {};

struct filter_state {
  std::size_t most;  // maximum number of primes in this filter
  std::vector<std::int64_t> primes = {};
  std::optional<casty::actor_ref<Filter>> next = {};
};

bool divides_none(const std::vector<std::int64_t>& primes, std::int64_t number) {
  return std::none_of(primes.begin(), primes.end(),
                      [=](std::int64_t prime) { return number % prime == 0; });
}

casty::behavior<Filter> filter(std::size_t most) {
  filter_state first{most};
  first.primes.reserve(most);
  return behaviors::with_state<Filter>(
      std::move(first),
      [](casty::actor_context<Filter>& ctx, filter_state& state, Number m) {
        if (!divides_none(state.primes, m.value)) {
          return behaviors::same;
        }
        if (state.primes.size() < state.most) {
          state.primes.push_back(m.value);
          return behaviors::same;
        }
        if (!state.next) {
          state.next = ctx.system().spawn(filter(state.most));
        }
        state.next->tell(m);
        return behaviors::same;
      },
      [](filter_state& state, Exit&& m) {
        m.primes += static_cast<std::int64_t>(state.primes.size());
        if (state.next) {
          state.next->tell(std::move(m));
        } else {
          m.reply.tell(m.primes);
        }
        return behaviors::stopped;
      });
}

struct Produce {
  std::int64_t below;
  casty::reply_to<std::int64_t> reply;
};

casty::behavior<Produce> producer(casty::actor_ref<Filter> to) {
  return behaviors::receive<Produce>([to](const Produce& m) {
    to.tell(Number{2});
    for (std::int64_t number = 3; number < m.below; number += 2) {
      to.tell(Number{number});
    }
    to.tell(Exit{0, m.reply});
    return behaviors::stopped;
  });
}

void sieve(benchmark::State& state) {
  const std::int64_t below = bench::size(100'000, 1'000);
  const std::int64_t primes = bench::size(9'592, 168);
  const auto held = static_cast<std::size_t>(bench::size(1'000, 10));
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto from = system.spawn(producer(system.spawn(filter(held))));
    bench::require(system.ask<Produce>(from, below).within(bench::timeout_max).get() == primes,
                   "the number of primes is wrong");
  });
}
BENCHMARK(sieve)->Apply(bench::on_workers);

}  // namespace
