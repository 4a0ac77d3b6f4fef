// Measures an A* search for the shortest path through a three-dimensional grid. Each actor owns a
// part of the nodes, and all of them proceed in rounds.
#include <array>
#include <memory>
#include <queue>
#include <unordered_map>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

using node = std::int32_t;
using length = std::int64_t;
constexpr length unreached = INT64_MAX;

struct path {
  node to;
  length so_far;
};

struct land {
  int side;

  [[nodiscard]] node target() const noexcept { return side * side * side - 1; }
  // A lower bound of the remaining length, because each edge has a length of at least one.
  [[nodiscard]] length at_least(node from) const noexcept {
    const int x = from % side;
    const int y = from / side % side;
    const int z = from / (side * side);
    return 3 * (side - 1) - x - y - z;
  }
  // From 1 to 8, equal in both directions.
  [[nodiscard]] static length edge(node first, node second) noexcept {
    auto mixed = static_cast<std::uint64_t>(std::min(first, second)) * 0x9E3779B97F4A7C15U +
                 static_cast<std::uint64_t>(std::max(first, second)) * 0xBF58476D1CE4E5B9U;
    mixed ^= mixed >> 31;
    return static_cast<length>(mixed * 0x94D049BB133111EBU >> 61) + 1;
  }
  template <class Visit>
  void neighbours(node from, const Visit& visit) const {
    const std::array<int, 3> at = {from % side, from / side % side, from / (side * side)};
    int unit = 1;
    for (const int coordinate : at) {
      if (coordinate > 0) {
        visit(from - unit);
      }
      if (coordinate + 1 < side) {
        visit(from + unit);
      }
      unit *= side;
    }
  }
};

// The nodes that a search has reached, ordered by the estimated total length of the path.
class frontier {
 public:
  explicit frontier(const land& grid) : grid_(grid) {}

  void reach(const path& reached) {
    length& best = best_.try_emplace(reached.to, unreached).first->second;
    if (reached.so_far < best) {
      best = reached.so_far;
      open_.push({reached.so_far + grid_.at_least(reached.to), reached});
    }
  }
  [[nodiscard]] length least() {
    while (!open_.empty() && best_[open_.top().reached.to] < open_.top().reached.so_far) {
      open_.pop();  // a shorter path to this node was found later
    }
    return open_.empty() ? unreached : open_.top().whole;
  }
  // Call it only after `least`.
  [[nodiscard]] path take() {
    const path first = open_.top().reached;
    open_.pop();
    return first;
  }

 private:
  struct candidate {
    length whole;
    path reached;
    bool operator<(const candidate& other) const noexcept { return whole > other.whole; }
  };

  land grid_;
  std::unordered_map<node, length> best_;
  std::priority_queue<candidate> open_;
};

length sequential(const land& grid) {
  frontier open(grid);
  open.reach({0, 0});
  while (open.least() != unreached) {
    const path now = open.take();
    if (now.to == grid.target()) {
      return now.so_far;
    }
    grid.neighbours(now.to,
                    [&](node next) { open.reach({next, now.so_far + land::edge(now.to, next)}); });
  }
  return unreached;
}

// In each round, a searcher continues from its best nodes. It sends the reached nodes to their
// owners, including itself. When all searchers have sent theirs, it reports its progress.
constexpr int nodes_a_round = 64;

struct Reached {
  std::vector<path> paths;
};
struct Searcher;
using searchers = std::shared_ptr<const std::vector<casty::actor_ref<Searcher>>>;
struct Rested {
  length least;  // of the open paths
  length found;  // of the path to the target
};
struct Round {
  length found;  // by any searcher
};
struct Begin {
  searchers workers;
  casty::actor_ref<Rested> to;
};
struct Exit {};
struct Searcher : casty::protocol<Reached, Round, Begin, Exit> {};

struct searching {
  explicit searching(const land& searched) : grid(searched), open(searched) {}

  land grid;
  frontier open;
  std::size_t reports = 0;  // number of searchers that have reported in this round
  length found = unreached;
  searchers workers = {};
  std::optional<casty::actor_ref<Rested>> to = {};
};

void search(searching& state, length found) {
  std::vector<Reached> reached(state.workers->size());
  for (int each = 0; each < nodes_a_round && state.open.least() < found; ++each) {
    const path now = state.open.take();
    if (now.to == state.grid.target()) {
      state.found = std::min(state.found, now.so_far);
      break;
    }
    state.grid.neighbours(now.to, [&](node next) {
      const auto owner = static_cast<std::size_t>(next) % reached.size();
      reached[owner].paths.push_back({next, now.so_far + land::edge(now.to, next)});
    });
  }
  for (std::size_t each = 0; each < reached.size(); ++each) {
    (*state.workers)[each].tell(std::move(reached[each]));
  }
}

casty::behavior<Searcher> searcher(const land& grid) {
  using held = std::shared_ptr<searching>;
  return behaviors::with_state<Searcher>(
      std::make_shared<searching>(grid),
      [](const held& state, const Reached& m) {
        for (const path& each : m.paths) {
          state->open.reach(each);
        }
        if (++state->reports == state->workers->size()) {
          state->reports = 0;
          state->to->tell(Rested{state->open.least(), state->found});
        }
        return behaviors::same;
      },
      [](const held& state, Round m) {
        search(*state, m.found);
        return behaviors::same;
      },
      [](const held& state, const Begin& m) {
        state->workers = m.workers;
        state->to = m.to;
        return behaviors::same;
      },
      [](const held&, Exit) { return behaviors::stopped; });
}

struct Start {
  land grid;
  int searchers;
  casty::reply_to<length> reply;
};
struct Master : casty::protocol<Rested, Start> {};

struct master_state {
  searchers workers = {};
  std::size_t left = 0;  // searchers that are still working in this round
  length least = unreached;
  length found = unreached;
  std::optional<casty::reply_to<length>> reply = {};
};

void next_round(master_state& state) {
  state.left = state.workers->size();
  state.least = unreached;
  for (const auto& each : *state.workers) {
    each.tell(Round{state.found});
  }
}

casty::behavior<Master> master() {
  return behaviors::with_state<Master>(
      master_state{},
      [](master_state& state, Rested m) -> casty::outcome {
        state.least = std::min(state.least, m.least);
        state.found = std::min(state.found, m.found);
        if (--state.left > 0) {
          return behaviors::same;
        }
        if (state.least < state.found) {
          next_round(state);
          return behaviors::same;
        }
        for (const auto& each : *state.workers) {
          each.tell(Exit{});
        }
        state.reply->tell(state.found);
        return behaviors::stopped;
      },
      [](casty::actor_context<Master>& ctx, master_state& state, const Start& m) {
        state.reply = m.reply;
        std::vector<casty::actor_ref<Searcher>> actors;
        for (int each = 0; each < m.searchers; ++each) {
          actors.push_back(ctx.system().spawn(searcher(m.grid)));
        }
        state.workers =
            std::make_shared<const std::vector<casty::actor_ref<Searcher>>>(std::move(actors));
        for (const auto& each : *state.workers) {
          each.tell(Begin{state.workers, ctx.self()});
        }
        // The search begins with an empty path to the first node. All other searchers receive empty
        // lists.
        state.left = state.workers->size();
        for (const auto& each : *state.workers) {
          for (std::size_t teller = 0; teller < state.workers->size(); ++teller) {
            const bool first = &each == &state.workers->front() && teller == 0;
            each.tell(Reached{first ? std::vector<path>{{0, 0}} : std::vector<path>{}});
          }
        }
        return behaviors::same;
      });
}

void guided_search(benchmark::State& state) {
  const land grid{static_cast<int>(bench::size(30, 8))};
  const length expected = sequential(grid);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto root = system.spawn(master());
    const length found = system.ask<Start>(root, grid, 8).within(bench::timeout_max).get();
    bench::require(found == expected, "the way is not the shortest");
  });
}
BENCHMARK(guided_search)->Apply(bench::on_workers);

}  // namespace
