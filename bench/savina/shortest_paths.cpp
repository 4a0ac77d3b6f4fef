// Measures the computation of all shortest paths in a graph. Each actor holds a block of the
// distance matrix, and the actors exchange rows and columns.
#include <map>
#include <memory>
#include <random>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

using distance = std::int32_t;
using matrix = std::vector<distance>;  // row by row

matrix graph(int size) {
  std::minstd_rand random(1);
  matrix distances(static_cast<std::size_t>(size * size));
  for (int from = 0; from < size; ++from) {
    for (int to = 0; to < size; ++to) {
      const auto edge = static_cast<distance>(random() % 1'000 + 1);
      distances[static_cast<std::size_t>(from * size + to)] = from == to ? 0 : edge;
    }
  }
  return distances;
}

matrix sequential(matrix distances, int size) {
  const auto at = [&](int from, int to) -> distance& {
    return distances[static_cast<std::size_t>(from * size + to)];
  };
  for (int over = 0; over < size; ++over) {
    for (int from = 0; from < size; ++from) {
      for (int to = 0; to < size; ++to) {
        at(from, to) = std::min(at(from, to), at(from, over) + at(over, to));
      }
    }
  }
  return distances;
}

struct setting {
  int size;
  int block;  // a divisor of `size`

  [[nodiscard]] int across() const noexcept { return size / block; }
};

using segment = std::shared_ptr<const matrix>;
struct Block;
// The distances from and to the intermediate node of a step, for the range of one block.
struct Row {
  int step;
  segment part;
};
struct Column {
  int step;
  segment part;
};
using blocks = std::shared_ptr<const std::vector<casty::actor_ref<Block>>>;
struct Found {
  int row;  // position in the blocks
  int column;
  segment part;
};
struct Begin {
  blocks actors;
  casty::actor_ref<Found> to;
};
struct Block : casty::protocol<Row, Column, Begin> {};

struct block_state {
  setting options;
  int row;
  int column;
  matrix part;
  int step = 0;
  // Received segments of this step and of later ones, because other blocks may be ahead.
  std::map<int, segment> rows = {};
  std::map<int, segment> columns = {};
  blocks actors = {};
  std::optional<casty::actor_ref<Found>> to = {};

  [[nodiscard]] distance& at(int from, int to_node) {
    return part[static_cast<std::size_t>(from * options.block + to_node)];
  }
  [[nodiscard]] const casty::actor_ref<Block>& neighbour(int in_row, int in_column) const {
    return (*actors)[static_cast<std::size_t>(in_row * options.across() + in_column)];
  }
};

// A block that holds the row or column of this step sends it to the blocks that need it.
void give(block_state& state) {
  const int holder = state.step / state.options.block;
  const int within = state.step % state.options.block;
  if (state.row == holder) {
    matrix part;
    for (int to = 0; to < state.options.block; ++to) {
      part.push_back(state.at(within, to));
    }
    const auto shared = std::make_shared<const matrix>(std::move(part));
    for (int each = 0; each < state.options.across(); ++each) {
      state.neighbour(each, state.column).tell(Row{state.step, shared});
    }
  }
  if (state.column == holder) {
    matrix part;
    for (int from = 0; from < state.options.block; ++from) {
      part.push_back(state.at(from, within));
    }
    const auto shared = std::make_shared<const matrix>(std::move(part));
    for (int each = 0; each < state.options.across(); ++each) {
      state.neighbour(state.row, each).tell(Column{state.step, shared});
    }
  }
}

casty::outcome advance(block_state& state) {
  while (!state.rows.empty() && !state.columns.empty() && state.rows.begin()->first == state.step &&
         state.columns.begin()->first == state.step) {
    const matrix& row = *state.rows.begin()->second;
    const matrix& column = *state.columns.begin()->second;
    for (int from = 0; from < state.options.block; ++from) {
      const distance first = column[static_cast<std::size_t>(from)];
      for (int to = 0; to < state.options.block; ++to) {
        distance& shortest = state.at(from, to);
        shortest = std::min(shortest, first + row[static_cast<std::size_t>(to)]);
      }
    }
    state.rows.erase(state.rows.begin());
    state.columns.erase(state.columns.begin());
    if (++state.step == state.options.size) {
      state.to->tell(
          Found{state.row, state.column, std::make_shared<const matrix>(std::move(state.part))});
      return behaviors::stopped;
    }
    give(state);
  }
  return behaviors::same;
}

casty::behavior<Block> block(block_state first) {
  return behaviors::with_state<Block>(
      std::make_shared<block_state>(std::move(first)),
      [](const std::shared_ptr<block_state>& state, const Row& m) {
        state->rows.emplace(m.step, m.part);
        return advance(*state);
      },
      [](const std::shared_ptr<block_state>& state, const Column& m) {
        state->columns.emplace(m.step, m.part);
        return advance(*state);
      },
      [](const std::shared_ptr<block_state>& state, const Begin& m) {
        state->actors = m.actors;
        state->to = m.to;
        give(*state);
        return advance(*state);
      });
}

struct Start {
  setting options;
  std::shared_ptr<const matrix> graph;
  casty::reply_to<segment> reply;
};
struct Master : casty::protocol<Found, Start> {};

struct master_state {
  setting options = {};
  matrix whole = {};
  int left = 0;  // blocks
  std::optional<casty::reply_to<segment>> reply = {};
};

block_state cut(const setting& options, const matrix& distances, int row, int column) {
  block_state made{options, row, column, {}};
  for (int from = row * options.block; from < (row + 1) * options.block; ++from) {
    const auto first = distances.begin() + from * options.size + column * options.block;
    made.part.insert(made.part.end(), first, first + options.block);
  }
  return made;
}

void start(casty::actor_context<Master>& ctx, master_state& state, const Start& m) {
  state.options = m.options;
  state.whole.resize(m.graph->size());
  state.left = m.options.across() * m.options.across();
  state.reply = m.reply;
  std::vector<casty::actor_ref<Block>> actors;
  for (int each = 0; each < state.left; ++each) {
    actors.push_back(ctx.system().spawn(
        block(cut(m.options, *m.graph, each / m.options.across(), each % m.options.across()))));
  }
  const auto shared =
      std::make_shared<const std::vector<casty::actor_ref<Block>>>(std::move(actors));
  for (const auto& each : *shared) {
    each.tell(Begin{shared, ctx.self()});
  }
}

casty::behavior<Master> master() {
  return behaviors::with_state<Master>(
      master_state{},
      [](master_state& state, const Found& m) -> casty::outcome {
        const int size = state.options.block;
        for (int each = 0; each < size; ++each) {
          const auto from = m.part->begin() + each * size;
          const auto to =
              state.whole.begin() + (m.row * size + each) * state.options.size + m.column * size;
          std::copy(from, from + size, to);
        }
        if (--state.left > 0) {
          return behaviors::same;
        }
        state.reply->tell(std::make_shared<const matrix>(std::move(state.whole)));
        return behaviors::stopped;
      },
      [](casty::actor_context<Master>& ctx, master_state& state, const Start& m) {
        start(ctx, state, m);
        return behaviors::same;
      });
}

void shortest_paths(benchmark::State& state) {
  const setting options{static_cast<int>(bench::size(240, 24)),
                        static_cast<int>(bench::size(60, 8))};
  const auto distances = std::make_shared<const matrix>(graph(options.size));
  const matrix expected = sequential(*distances, options.size);
  bench::measure_whole(state, [&](casty::actor_system& system) {
    const auto root = system.spawn(master());
    const segment found =
        system.ask<Start>(root, options, distances).within(bench::timeout_max).get();
    bench::require(*found == expected, "a path is not the shortest");
  });
}
BENCHMARK(shortest_paths)->Apply(bench::on_workers);

}  // namespace
