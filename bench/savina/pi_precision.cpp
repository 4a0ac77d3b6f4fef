// Measures the computation of thousands of digits of pi, with workers that compute one term at a
// time.
#include <algorithm>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

// A fixed-point number below 2^32. The integer part comes first.
using digits = std::vector<std::uint32_t>;

void add(digits& to, const digits& other) {
  std::uint64_t carry = 0;
  for (std::size_t at = to.size(); at-- > 0;) {
    carry += std::uint64_t{to[at]} + other[at];
    to[at] = static_cast<std::uint32_t>(carry);
    carry >>= 32;
  }
}
void subtract(digits& from, const digits& other) {
  std::uint64_t borrow = 0;
  for (std::size_t at = from.size(); at-- > 0;) {
    const std::uint64_t difference = std::uint64_t{from[at]} - other[at] - borrow;
    from[at] = static_cast<std::uint32_t>(difference);
    borrow = difference >> 63;
  }
}
void divide(digits& number, std::uint32_t divisor) {
  std::uint64_t rest = 0;
  for (std::uint32_t& digit : number) {
    rest = rest << 32 | digit;
    digit = static_cast<std::uint32_t>(rest / divisor);
    rest %= divisor;
  }
}

// `above` / (16^power * `below`)
digits fraction(std::size_t length, std::uint32_t above, std::uint32_t power, std::uint32_t below) {
  digits made(length);
  const std::size_t bit = std::size_t{power} * 4;  // after the point
  const std::uint64_t shifted = (std::uint64_t{above} << 32) >> (bit % 32);
  const std::size_t at = bit / 32;
  if (at < length) {
    made[at] = static_cast<std::uint32_t>(shifted >> 32);
  }
  if (at + 1 < length) {
    made[at + 1] = static_cast<std::uint32_t>(shifted);
  }
  divide(made, below);
  return made;
}

// A term of the Bailey–Borwein–Plouffe formula.
digits term(std::size_t length, std::uint32_t number) {
  digits made = fraction(length, 4, number, 8 * number + 1);
  subtract(made, fraction(length, 2, number, 8 * number + 4));
  subtract(made, fraction(length, 1, number, 8 * number + 5));
  subtract(made, fraction(length, 1, number, 8 * number + 6));
  return made;
}

// `factor` times the arc tangent of 1 / `divisor`.
digits arc_tangent(std::size_t length, std::uint32_t factor, std::uint32_t divisor) {
  digits power(length);
  power[0] = factor;
  divide(power, divisor);
  digits sum = power;
  for (std::uint32_t odd = 3;
       std::any_of(power.begin(), power.end(), [](auto d) { return d != 0; }); odd += 2) {
    divide(power, divisor * divisor);
    digits part = power;
    divide(part, odd);
    odd % 4 == 3 ? subtract(sum, part) : add(sum, part);
  }
  return sum;
}

// Machin's formula, to check the result.
digits by_hand(std::size_t length) {
  digits pi = arc_tangent(length, 16, 5);
  subtract(pi, arc_tangent(length, 4, 239));
  return pi;
}

struct Work {
  std::uint32_t term;
};
struct Exit {};
struct Worker : casty::protocol<Work, Exit> {};
struct Result {
  digits term;
  casty::actor_ref<Worker> from;
};
struct setting {
  std::size_t length;  // of the numbers
  std::uint32_t terms;
  std::uint32_t workers;
};
struct Start {
  setting options;
  casty::reply_to<digits> reply;
};
struct Master : casty::protocol<Result, Start> {};

casty::behavior<Worker> worker(std::size_t length, casty::actor_ref<Master> to) {
  return behaviors::receive<Worker>(
      [=](casty::actor_context<Worker>& ctx, Work m) {
        to.tell(Result{term(length, m.term), ctx.self()});
        return behaviors::same;
      },
      [](Exit) { return behaviors::stopped; });
}

struct master_state {
  setting options = {};
  std::uint32_t given = 0;  // terms
  std::uint32_t taken = 0;
  digits sum = {};
  std::optional<casty::reply_to<digits>> reply = {};
};

void give(master_state& state, const casty::actor_ref<Worker>& to) {
  if (state.given < state.options.terms) {
    to.tell(Work{state.given++});
  } else {
    to.tell(Exit{});
  }
}

casty::behavior<Master> master() {
  return behaviors::with_state<Master>(
      master_state{},
      [](master_state& state, const Result& m) -> casty::outcome {
        add(state.sum, m.term);
        give(state, m.from);
        if (++state.taken < state.options.terms) {
          return behaviors::same;
        }
        state.reply->tell(std::move(state.sum));
        return behaviors::stopped;
      },
      [](casty::actor_context<Master>& ctx, master_state& state, const Start& m) {
        state.options = m.options;
        state.sum.resize(m.options.length);
        state.reply = m.reply;
        for (std::uint32_t each = 0; each < m.options.workers; ++each) {
          give(state, ctx.system().spawn(worker(m.options.length, ctx.self())));
        }
        return behaviors::same;
      });
}

void pi_precision(benchmark::State& state) {
  // 16,000 bits are 4,816 decimal digits. Each term gives four bits.
  const auto length = static_cast<std::size_t>(bench::size(501, 17));
  const setting options{length, static_cast<std::uint32_t>((length - 1) * 8), 20};
  const digits expected = by_hand(length);
  bench::measure_whole(state, [&](casty::actor_system& system) {
    const auto root = system.spawn(master());
    const digits found = system.ask<Start>(root, options).within(bench::timeout_max).get();
    // The last word contains the sum of the rounding errors.
    bench::require(std::equal(found.begin(), found.end() - 1, expected.begin()),
                   "a digit of pi is wrong");
  });
}
BENCHMARK(pi_precision)->Apply(bench::on_workers);

}  // namespace
