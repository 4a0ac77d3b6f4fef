// Measures series of numbers in which another actor computes each next term.
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

double next(double rate, double term) { return rate * term * (1 - term); }

struct Compute {
  double term;
  casty::reply_to<double> reply;
};
struct Exit {};
struct Computer : casty::protocol<Compute, Exit> {};

casty::behavior<Computer> computer(double rate) {
  return behaviors::receive<Computer>(
      [rate](const Compute& m) {
        m.reply.tell(next(rate, m.term));
        return behaviors::same;
      },
      [](Exit) { return behaviors::stopped; });
}

struct Advance {};
struct Term {
  double value;
};
struct GetTerm {
  casty::actor_ref<Term> to;
};
struct Series : casty::protocol<Advance, GetTerm> {};

// While it waits for the next term, it handles no other message.
casty::behavior<Series> series(double first, casty::actor_ref<Computer> from) {
  return behaviors::with_state<Series>(
      first,
      [from](casty::actor_context<Series>& ctx, double& term,
             Advance) -> casty::task<casty::behavior<Series>> {
        term = co_await ctx.ask<Compute>(from, term);
        co_return behaviors::same;
      },
      [from](const double& term, const GetTerm& m) {
        m.to.tell(Term{term});
        from.tell(Exit{});
        return behaviors::stopped;
      });
}

struct setting {
  int series;
  int terms;
};
struct Start {
  setting options;
  casty::reply_to<double> reply;
};
struct Master : casty::protocol<Term, Start> {};

double rate_of(int number) { return 3.46 + 0.0025 * number; }
double first_of(int number) { return (number + 1) * 0.0025; }

// The expected result, computed without actors.
double by_hand(const setting& options) {
  double sum = 0;
  for (int number = 0; number < options.series; ++number) {
    double term = first_of(number);
    for (int each = 0; each < options.terms; ++each) {
      term = next(rate_of(number), term);
    }
    sum += term;
  }
  return sum;
}

struct master_state {
  int left = 0;
  double sum = 0;
  std::optional<casty::reply_to<double>> reply = {};
};

void start(casty::actor_context<Master>& ctx, master_state& state, const Start& m) {
  state.left = m.options.series;
  state.reply = m.reply;
  std::vector<casty::actor_ref<Computer>> computers;
  for (int number = 0; number < m.options.series; ++number) {
    computers.push_back(ctx.system().spawn(computer(rate_of(number))));
  }
  std::vector<casty::actor_ref<Series>> actors;
  for (int number = 0; number < m.options.series; ++number) {
    const auto& from = computers[static_cast<std::size_t>(number)];
    actors.push_back(ctx.system().spawn(series(first_of(number), from)));
  }
  for (int each = 0; each < m.options.terms; ++each) {
    for (const auto& to : actors) {
      to.tell(Advance{});
    }
  }
  for (const auto& to : actors) {
    to.tell(GetTerm{ctx.self()});
  }
}

casty::behavior<Master> master() {
  return behaviors::with_state<Master>(
      master_state{},
      [](master_state& state, Term m) -> casty::outcome {
        state.sum += m.value;
        if (--state.left > 0) {
          return behaviors::same;
        }
        state.reply->tell(state.sum);
        return behaviors::stopped;
      },
      [](casty::actor_context<Master>& ctx, master_state& state, const Start& m) {
        start(ctx, state, m);
        return behaviors::same;
      });
}

void logistic_map(benchmark::State& state) {
  const setting options{static_cast<int>(bench::size(10, 4)),
                        static_cast<int>(bench::size(25'000, 50))};
  const double expected = by_hand(options);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto root = system.spawn(master());
    const double sum = system.ask<Start>(root, options).within(bench::timeout_max).get();
    bench::require(sum > expected - 1e-9 && sum < expected + 1e-9, "a term is wrong");
  });
}
BENCHMARK(logistic_map)->Apply(bench::on_workers);

}  // namespace
