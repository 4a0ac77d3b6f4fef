// Measures passing items from producers to consumers through a bounded buffer.
#include <deque>
#include <vector>

#include "support/whole.hpp"
#include "support/work.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Produce {};
struct Consumer;
struct Item {
  double value;
  casty::actor_ref<Produce> from;
};
struct Available {
  casty::actor_ref<Consumer> from;
};
struct Finished {};  // from a producer
struct Exit {};
struct Consumer : casty::protocol<Item, Exit> {};
struct Consumed {
  std::int64_t items;
};
struct setting {
  std::size_t producers;
  std::size_t consumers;
  std::size_t room;    // of the buffer, without the items that producers are working on
  std::int64_t items;  // per producer
};
struct Start {
  setting options;
  casty::reply_to<std::int64_t> reply;
};
struct Manager : casty::protocol<Item, Available, Finished, Consumed, Start> {};

constexpr int units_an_item = 25;

struct worker_state {
  std::minstd_rand random;
  std::int64_t items = 0;
  double last = 0;
};

casty::behavior<Produce> producer(unsigned number, std::int64_t items,
                                  casty::actor_ref<Manager> to) {
  return behaviors::with_state<Produce>(
      worker_state{std::minstd_rand(number + 1)},
      [=](casty::actor_context<Produce>& ctx, worker_state& state, Produce) -> casty::outcome {
        if (state.items++ == items) {
          to.tell(Finished{});
          return behaviors::stopped;
        }
        state.last += bench::work(units_an_item, state.random);
        to.tell(Item{state.last, ctx.self()});
        return behaviors::same;
      });
}

casty::behavior<Consumer> consumer(unsigned number, casty::actor_ref<Manager> to) {
  return behaviors::with_state<Consumer>(
      worker_state{std::minstd_rand(number + 1)},
      [to](casty::actor_context<Consumer>& ctx, worker_state& state, const Item& m) {
        state.last += m.value + bench::work(units_an_item, state.random);
        ++state.items;
        to.tell(Available{ctx.self()});
        return behaviors::same;
      },
      [to](worker_state& state, Exit) {
        bench::require(state.items == 0 || state.last > 0, "an item is empty");
        to.tell(Consumed{state.items});
        return behaviors::stopped;
      });
}

struct manager_state {
  setting options = {};
  std::deque<Item> buffer = {};
  std::vector<casty::actor_ref<Produce>> waiting = {};  // producers that wait for space
  std::vector<casty::actor_ref<Consumer>> idle = {};
  std::size_t finished = 0;
  std::size_t ended = 0;
  std::int64_t consumed = 0;
  std::optional<casty::reply_to<std::int64_t>> reply = {};
};

void take(manager_state& state, const Item& m) {
  if (state.idle.empty()) {
    state.buffer.push_back(m);
  } else {
    state.idle.back().tell(m);
    state.idle.pop_back();
  }
  if (state.buffer.size() >= state.options.room) {
    state.waiting.push_back(m.from);
  } else {
    m.from.tell(Produce{});
  }
}

void serve(manager_state& state, const Available& m) {
  if (state.buffer.empty()) {
    state.idle.push_back(m.from);
    return;
  }
  m.from.tell(state.buffer.front());
  state.buffer.pop_front();
  if (!state.waiting.empty()) {
    state.waiting.back().tell(Produce{});
    state.waiting.pop_back();
  }
}

void end_when_all_is_done(const manager_state& state) {
  if (state.finished == state.options.producers && state.idle.size() == state.options.consumers) {
    for (const auto& each : state.idle) {
      each.tell(Exit{});
    }
  }
}

void start(casty::actor_context<Manager>& ctx, manager_state& state, const Start& m) {
  state.options = m.options;
  state.reply = m.reply;
  for (std::size_t each = 0; each < m.options.consumers; ++each) {
    state.idle.push_back(ctx.system().spawn(consumer(static_cast<unsigned>(each), ctx.self())));
  }
  for (std::size_t each = 0; each < m.options.producers; ++each) {
    const auto number = static_cast<unsigned>(each);
    ctx.system().spawn(producer(number, m.options.items, ctx.self())).tell(Produce{});
  }
}

casty::behavior<Manager> manager() {
  return behaviors::with_state<Manager>(
      manager_state{},
      [](manager_state& state, const Item& m) {
        take(state, m);
        return behaviors::same;
      },
      [](manager_state& state, const Available& m) {
        serve(state, m);
        end_when_all_is_done(state);
        return behaviors::same;
      },
      [](manager_state& state, Finished) {
        ++state.finished;
        end_when_all_is_done(state);
        return behaviors::same;
      },
      [](manager_state& state, Consumed m) -> casty::outcome {
        state.consumed += m.items;
        if (++state.ended < state.options.consumers) {
          return behaviors::same;
        }
        state.reply->tell(state.consumed);
        return behaviors::stopped;
      },
      [](casty::actor_context<Manager>& ctx, manager_state& state, const Start& m) {
        start(ctx, state, m);
        return behaviors::same;
      });
}

void producer_consumer(benchmark::State& state) {
  const std::int64_t items = bench::length(1'000, 20);
  const setting options = bench::is_tiny() ? setting{4, 4, 2, items} : setting{40, 40, 10, items};
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto root = system.spawn(manager());
    const std::int64_t consumed = system.ask<Start>(root, options).within(bench::timeout_max).get();
    bench::require(consumed == static_cast<std::int64_t>(options.producers) * options.items,
                   "an item is missing");
  });
}
BENCHMARK(producer_consumer)->Apply(bench::on_workers);

}  // namespace
