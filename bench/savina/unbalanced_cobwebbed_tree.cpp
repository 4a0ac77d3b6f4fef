// Measures creating an unbalanced tree of actors, and sending work to all of them. Most nodes have
// no children, and a few have many.
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

using seed = std::uint64_t;

// The number of a node determines its subtree, so the tree is the same in any order of creation.
seed mix(seed number) {
  number += 0x9E3779B97F4A7C15U;
  number = (number ^ (number >> 30)) * 0xBF58476D1CE4E5B9U;
  number = (number ^ (number >> 27)) * 0x94D049BB133111EBU;
  return number ^ (number >> 31);
}
seed child_of(seed parent, std::int64_t number) {
  return mix(parent + static_cast<seed>(number) + 1);
}

constexpr std::int64_t fan = 10;

// Slightly less than one child per node on average, so that most branches are short, and some are
// long.
std::int64_t children_of(seed node) { return mix(node) % 1'000 < 97 ? fan : 0; }

// From 10 to 500 steps.
std::int64_t work_of(seed node) {
  const std::int64_t steps = 10 + static_cast<std::int64_t>(mix(~node) % 490);
  seed now = node;
  for (std::int64_t each = 0; each < steps; ++each) {
    now = mix(now);
  }
  return static_cast<std::int64_t>(now % 1'000);
}

struct totals {
  std::int64_t nodes = 0;
  std::int64_t work = 0;

  friend bool operator==(const totals&, const totals&) = default;
};

void count(totals& sum, seed node, std::int64_t children) {
  ++sum.nodes;
  sum.work += work_of(node);
  for (std::int64_t each = 0; each < children; ++each) {
    const seed child = child_of(node, each);
    count(sum, child, children_of(child));
  }
}

struct Grown {
  std::int64_t nodes;
};
struct Worked {
  std::int64_t work;
};
struct Node;
struct Above : casty::protocol<Grown, Worked> {};
struct Grow {
  seed number;
  std::int64_t children;
  casty::actor_ref<Above> parent;
};
struct Work {};
struct Node : casty::protocol<Grown, Worked, Grow, Work> {};

struct growing {
  seed number = 0;
  std::int64_t left = 0;  // children that have not replied
  std::int64_t nodes = 1;
  std::int64_t work = 0;
  std::vector<casty::actor_ref<Node>> children = {};
  std::optional<casty::actor_ref<Above>> parent = {};
};

casty::behavior<Node> node(bool root);

void grow(casty::actor_context<Node>& ctx, growing& state, const Grow& m, bool root) {
  state.number = m.number;
  state.parent = m.parent;
  state.left = m.children;
  for (std::int64_t each = 0; each < m.children; ++each) {
    // The children of the root are distributed over the workers. All others run on the worker of
    // their parent.
    const auto child = root ? ctx.system().spawn(node(false)) : ctx.spawn(node(false));
    const seed number = child_of(m.number, each);
    child.tell(Grow{number, children_of(number), ctx.self()});
    state.children.push_back(child);
  }
  if (m.children == 0) {
    m.parent.tell(Grown{1});
  }
}

casty::behavior<Node> node(bool root) {
  return behaviors::with_state<Node>(
      growing{},
      [](growing& state, Grown m) {
        state.nodes += m.nodes;
        if (--state.left == 0) {
          state.parent->tell(Grown{state.nodes});
        }
        return behaviors::same;
      },
      [](growing& state, Worked m) -> casty::outcome {
        state.work += m.work;
        if (--state.left > 0) {
          return behaviors::same;
        }
        state.parent->tell(Worked{state.work});
        return behaviors::stopped;
      },
      [root](casty::actor_context<Node>& ctx, growing& state, const Grow& m) {
        grow(ctx, state, m, root);
        return behaviors::same;
      },
      [](growing& state, Work) -> casty::outcome {
        for (const auto& each : state.children) {
          each.tell(Work{});
        }
        state.left = static_cast<std::int64_t>(state.children.size());
        state.work = work_of(state.number);
        if (state.left > 0) {
          return behaviors::same;
        }
        state.parent->tell(Worked{state.work});
        return behaviors::stopped;
      });
}

struct Start {
  std::int64_t children;  // of the root
  casty::reply_to<totals> reply;
};
struct Owner : casty::protocol<Grown, Worked, Start> {};

struct owning {
  totals found = {};
  std::optional<casty::actor_ref<Node>> root = {};
  std::optional<casty::reply_to<totals>> reply = {};
};

casty::behavior<Owner> owner() {
  return behaviors::with_state<Owner>(
      owning{},
      [](owning& state, Grown m) {
        state.found.nodes = m.nodes;
        state.root->tell(Work{});
        return behaviors::same;
      },
      [](owning& state, Worked m) {
        state.found.work = m.work;
        state.reply->tell(state.found);
        return behaviors::stopped;
      },
      [](casty::actor_context<Owner>& ctx, owning& state, const Start& m) {
        state.reply = m.reply;
        state.root = ctx.system().spawn(node(true));
        state.root->tell(Grow{1, m.children, ctx.self()});
        return behaviors::same;
      });
}

void unbalanced_cobwebbed_tree(benchmark::State& state) {
  const std::int64_t children = bench::size(1'000, 20);
  totals expected;
  count(expected, 1, children);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto root = system.spawn(owner());
    const totals found = system.ask<Start>(root, children).within(bench::timeout_max).get();
    bench::require(found == expected, "a node is missing, or its work is wrong");
  });
}
BENCHMARK(unbalanced_cobwebbed_tree)->Apply(bench::on_workers);

}  // namespace
