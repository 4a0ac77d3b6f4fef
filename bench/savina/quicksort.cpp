// Measures a quicksort that creates an actor for each side, and combines the results.
#include <algorithm>
#include <numeric>
#include <random>
#include <utility>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

using numbers = std::vector<std::int64_t>;
enum class place { whole, left, right };

struct Sorted {
  place side;
  numbers values;
};
struct Sort {
  numbers values;
  place side;
  casty::reply_to<Sorted> reply;
};
struct Sorter : casty::protocol<Sorted, Sort> {};

// Waits for the results of both sides. The numbers that equal the pivot are already between them.
struct joining {
  unsigned left = 2;
  numbers values = {};
  place side = place::whole;
  std::optional<casty::reply_to<Sorted>> reply = {};
};

void join(joining& state, const Sorted& part) {
  const auto at = part.side == place::left
                      ? state.values.begin()
                      : state.values.end() - static_cast<std::ptrdiff_t>(part.values.size());
  std::copy(part.values.begin(), part.values.end(), at);
}

casty::behavior<Sorter> sorter(std::size_t sequential);

void fork(casty::actor_context<Sorter>& ctx, joining& state, Sort&& m, std::size_t sequential) {
  const std::int64_t pivot = m.values[m.values.size() / 2];
  numbers less;
  numbers greater;
  for (const std::int64_t number : m.values) {
    if (number != pivot) {
      (number < pivot ? less : greater).push_back(number);
    }
  }
  state.values = std::move(m.values);
  std::fill(state.values.begin() + static_cast<std::ptrdiff_t>(less.size()),
            state.values.end() - static_cast<std::ptrdiff_t>(greater.size()), pivot);
  state.side = m.side;
  state.reply = std::move(m.reply);
  ctx.system().spawn(sorter(sequential)).tell(Sort{std::move(less), place::left, ctx.self()});
  ctx.system().spawn(sorter(sequential)).tell(Sort{std::move(greater), place::right, ctx.self()});
}

casty::behavior<Sorter> sorter(std::size_t sequential) {
  return behaviors::with_state<Sorter>(
      joining{},
      [](joining& state, const Sorted& m) -> casty::outcome {
        join(state, m);
        if (--state.left > 0) {
          return behaviors::same;
        }
        state.reply->tell(Sorted{state.side, std::move(state.values)});
        return behaviors::stopped;
      },
      [sequential](casty::actor_context<Sorter>& ctx, joining& state, Sort&& m) -> casty::outcome {
        if (m.values.size() > sequential) {
          fork(ctx, state, std::move(m), sequential);
          return behaviors::same;
        }
        std::sort(m.values.begin(), m.values.end());
        m.reply.tell(Sorted{m.side, std::move(m.values)});
        return behaviors::stopped;
      });
}

void quicksort(benchmark::State& state) {
  const std::int64_t count = bench::size(1'000'000, 1'000);
  const auto sequential = static_cast<std::size_t>(bench::size(2'048, 64));
  std::mt19937_64 random(1);
  numbers values;
  std::int64_t sum = 0;
  for (std::int64_t each = 0; each < count; ++each) {
    values.push_back(static_cast<std::int64_t>(random() >> 24));
    sum += values.back();
  }
  bench::measure_whole(state, [=, &values](casty::actor_system& system) {
    const auto root = system.spawn(sorter(sequential));
    const Sorted found =
        system.ask<Sort>(root, values, place::whole).within(bench::timeout_max).get();
    bench::require(
        found.values.size() == values.size() &&
            std::is_sorted(found.values.begin(), found.values.end()) &&
            std::accumulate(found.values.begin(), found.values.end(), std::int64_t{0}) == sum,
        "the numbers are not sorted");
  });
}
BENCHMARK(quicksort)->Apply(bench::on_workers);

}  // namespace
