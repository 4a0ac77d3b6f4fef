// Measures the n-queens problem, with workers that pass partial solutions on.
#include <array>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct board {
  std::array<std::int8_t, 16> column = {};  // column of the queen in each row
  std::int8_t rows = 0;                     // number of rows with a queen
};

bool fits(const board& position, int column) {
  for (int row = 0; row < position.rows; ++row) {
    const int other = position.column[static_cast<std::size_t>(row)];
    const int distance = position.rows - row;
    if (other == column || other == column - distance || other == column + distance) {
      return false;
    }
  }
  return true;
}

board with_queen(board position, int column) {
  position.column[static_cast<std::size_t>(position.rows)] = static_cast<std::int8_t>(column);
  ++position.rows;
  return position;
}

std::int64_t solutions(const board& position, int size) {
  if (position.rows == size) {
    return 1;
  }
  std::int64_t found = 0;
  for (int column = 0; column < size; ++column) {
    if (fits(position, column)) {
      found += solutions(with_queen(position, column), size);
    }
  }
  return found;
}

struct Work {
  board position;
};
struct Exit {};
struct Worker : casty::protocol<Work, Exit> {};
struct Done {
  std::int64_t solutions;
};
struct Start {
  casty::reply_to<std::int64_t> reply;
};
struct Master : casty::protocol<Work, Done, Start> {};

// A worker completes boards with `threshold` queens itself. It returns other boards after each row.
struct problem {
  int size;
  int threshold;
  std::int64_t workers;
};

casty::behavior<Worker> worker(problem task, casty::actor_ref<Master> master) {
  return behaviors::receive<Worker>(
      [=](const Work& m) {
        if (m.position.rows >= task.threshold) {
          master.tell(Done{solutions(m.position, task.size)});
          return behaviors::same;
        }
        for (int column = 0; column < task.size; ++column) {
          if (fits(m.position, column)) {
            master.tell(Work{with_queen(m.position, column)});
          }
        }
        master.tell(Done{0});
        return behaviors::same;
      },
      [](Exit) { return behaviors::stopped; });
}

struct master_state {
  std::vector<casty::actor_ref<Worker>> workers = {};
  std::size_t next = 0;
  std::int64_t under_way = 0;  // boards
  std::int64_t found = 0;
  std::optional<casty::reply_to<std::int64_t>> reply = {};
};

void give(master_state& state, const Work& m) {
  ++state.under_way;
  state.workers[state.next].tell(m);
  state.next = (state.next + 1) % state.workers.size();
}

casty::behavior<Master> master(problem task) {
  return behaviors::with_state<Master>(
      master_state{},
      [](master_state& state, const Work& m) {
        give(state, m);
        return behaviors::same;
      },
      [](master_state& state, Done m) -> casty::outcome {
        state.found += m.solutions;
        if (--state.under_way > 0) {
          return behaviors::same;
        }
        for (const auto& each : state.workers) {
          each.tell(Exit{});
        }
        state.reply->tell(state.found);
        return behaviors::stopped;
      },
      [task](casty::actor_context<Master>& ctx, master_state& state, const Start& m) {
        state.reply = m.reply;
        for (std::int64_t each = 0; each < task.workers; ++each) {
          state.workers.push_back(ctx.system().spawn(worker(task, ctx.self())));
        }
        give(state, Work{});
        return behaviors::same;
      });
}

void nqueens(benchmark::State& state) {
  const problem task{static_cast<int>(bench::size(11, 6)), 4, 20};
  const std::int64_t expected = bench::size(2'680, 4);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto root = system.spawn(master(task));
    bench::require(system.ask<Start>(root).within(bench::timeout_max).get() == expected,
                   "the number of solutions is wrong");
  });
}
BENCHMARK(nqueens)->Apply(bench::on_workers);

}  // namespace
