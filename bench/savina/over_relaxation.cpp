// Measures successive over-relaxation of a grid whose cells are actors. Red and black cells
// alternate, and send their values to each other.
#include <array>
#include <memory>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

constexpr double omega = 1.25;
constexpr double border = 1;

double first_value(int row, int column) { return static_cast<double>((row * 7 + column * 3) % 10); }

double relaxed(double old, const std::array<double, 4>& around) {
  return omega / 4 * (around[0] + around[1] + around[2] + around[3]) + (1 - omega) * old;
}

struct setting {
  int size;
  int rounds;

  [[nodiscard]] bool holds(int row, int column) const noexcept {
    return row >= 0 && row < size && column >= 0 && column < size;
  }
  [[nodiscard]] std::size_t index(int row, int column) const noexcept {
    return static_cast<std::size_t>(row * size + column);
  }
};

constexpr std::array<std::array<int, 2>, 4> steps = {{{-1, 0}, {1, 0}, {0, -1}, {0, 1}}};
constexpr unsigned opposite(unsigned step) { return step ^ 1U; }

bool is_red(int row, int column) { return (row + column) % 2 == 0; }

// Red cells first, then black ones. Each color reads only the other.
std::vector<double> sequential(const setting& options) {
  std::vector<double> values;
  for (int each = 0; each < options.size * options.size; ++each) {
    values.push_back(first_value(each / options.size, each % options.size));
  }
  for (int turn = 0; turn < 2 * options.rounds; ++turn) {
    for (int each = 0; each < options.size * options.size; ++each) {
      const int row = each / options.size;
      const int column = each % options.size;
      if (is_red(row, column) != (turn % 2 == 0)) {
        continue;
      }
      std::array<double, 4> around{};
      for (std::size_t step = 0; step < 4; ++step) {
        const int other_row = row + steps[step][0];
        const int other_column = column + steps[step][1];
        around[step] = options.holds(other_row, other_column)
                           ? values[options.index(other_row, other_column)]
                           : border;
      }
      double& value = values[options.index(row, column)];
      value = relaxed(value, around);
    }
  }
  return values;
}

struct Value {
  unsigned step;  // direction from the receiver to the sender
  double value;
};
struct Cell;
using cells = std::shared_ptr<const std::vector<casty::actor_ref<Cell>>>;
struct Found {
  std::size_t index;
  double value;
};
struct Begin {
  cells actors;
  casty::actor_ref<Found> to;
};
struct Cell : casty::protocol<Value, Begin> {};

struct cell_state {
  setting options;
  int row;
  int column;
  double value;
  std::array<double, 4> around = {border, border, border, border};
  int waits_for = 0;  // missing values of this round
  int rounds = 0;     // completed rounds
  std::array<std::optional<casty::actor_ref<Cell>>, 4> next = {};
  int neighbours = 0;
  std::optional<casty::actor_ref<Found>> to = {};
};

void give(const cell_state& state) {
  for (unsigned step = 0; step < 4; ++step) {
    if (state.next[step]) {
      state.next[step]->tell(Value{opposite(step), state.value});
    }
  }
}

void begin(cell_state& state, const Begin& m) {
  for (std::size_t step = 0; step < 4; ++step) {
    const int row = state.row + steps[step][0];
    const int column = state.column + steps[step][1];
    if (state.options.holds(row, column)) {
      state.next[step] = (*m.actors)[state.options.index(row, column)];
      ++state.neighbours;
    }
  }
  state.to = m.to;
  state.waits_for += state.neighbours;  // some may have arrived already
  if (!is_red(state.row, state.column)) {
    give(state);
  }
}

casty::outcome advance(cell_state& state) {
  if (state.waits_for != 0 || state.neighbours == 0) {
    return behaviors::same;
  }
  state.waits_for = state.neighbours;
  state.value = relaxed(state.value, state.around);
  ++state.rounds;
  // Nothing needs the last values of the black cells.
  if (is_red(state.row, state.column) || state.rounds < state.options.rounds) {
    give(state);
  }
  if (state.rounds < state.options.rounds) {
    return behaviors::same;
  }
  state.to->tell(Found{state.options.index(state.row, state.column), state.value});
  return behaviors::stopped;
}

casty::behavior<Cell> cell(const setting& options, int row, int column) {
  return behaviors::with_state<Cell>(
      cell_state{options, row, column, first_value(row, column)},
      [](cell_state& state, const Value& m) {
        state.around[m.step] = m.value;
        --state.waits_for;
        return advance(state);
      },
      [](cell_state& state, const Begin& m) {
        begin(state, m);
        return advance(state);
      });
}

using grid = std::shared_ptr<const std::vector<double>>;
struct Start {
  setting options;
  casty::reply_to<grid> reply;
};
struct Master : casty::protocol<Found, Start> {};

struct master_state {
  std::vector<double> found = {};
  std::size_t left = 0;
  std::optional<casty::reply_to<grid>> reply = {};
};

casty::behavior<Master> master() {
  return behaviors::with_state<Master>(
      master_state{},
      [](master_state& state, const Found& m) -> casty::outcome {
        state.found[m.index] = m.value;
        if (--state.left > 0) {
          return behaviors::same;
        }
        state.reply->tell(std::make_shared<const std::vector<double>>(std::move(state.found)));
        return behaviors::stopped;
      },
      [](casty::actor_context<Master>& ctx, master_state& state, const Start& m) {
        state.left = static_cast<std::size_t>(m.options.size * m.options.size);
        state.found.resize(state.left);
        state.reply = m.reply;
        std::vector<casty::actor_ref<Cell>> actors;
        for (int each = 0; each < m.options.size * m.options.size; ++each) {
          actors.push_back(
              ctx.system().spawn(cell(m.options, each / m.options.size, each % m.options.size)));
        }
        const auto shared =
            std::make_shared<const std::vector<casty::actor_ref<Cell>>>(std::move(actors));
        for (const auto& each : *shared) {
          each.tell(Begin{shared, ctx.self()});
        }
        return behaviors::same;
      });
}

void over_relaxation(benchmark::State& state) {
  const setting options{static_cast<int>(bench::size(100, 8)),
                        static_cast<int>(bench::length(20, 4))};
  const std::vector<double> expected = sequential(options);
  bench::measure_whole(state, [&](casty::actor_system& system) {
    const auto root = system.spawn(master());
    const grid found = system.ask<Start>(root, options).within(bench::timeout_max).get();
    bench::require(*found == expected, "a cell has another value");
  });
}
BENCHMARK(over_relaxation)->Apply(bench::on_workers);

}  // namespace
