// Measures how fast creatures meet in pairs, arranged by one mall.
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

enum class color { blue, red, yellow };

// Two creatures of the same color keep it; otherwise both change to the third color.
color complement(color first, color second) {
  return first == second
             ? first
             : static_cast<color>(3 - static_cast<int>(first) - static_cast<int>(second));
}

struct Creature;
struct Meet {
  color sender_color;
  casty::actor_ref<Creature> from;
};
struct Change {
  color to;
};
struct Exit {};
struct Creature : casty::protocol<Meet, Change, Exit> {};

struct Faded {
  std::int64_t meetings;
};
struct Open {
  std::int64_t creatures;
  std::int64_t meetings;
  casty::reply_to<std::int64_t> reply;
};
struct Mall : casty::protocol<Meet, Faded, Open> {};

struct creature_state {
  color now;
  std::int64_t meetings = 0;
};

casty::behavior<Creature> creature(color first, casty::actor_ref<Mall> mall) {
  using context = casty::actor_context<Creature>;
  return behaviors::with_state<Creature>(
      creature_state{first},
      [mall](context& ctx, creature_state& state, const Meet& m) {
        state.now = complement(state.now, m.sender_color);
        ++state.meetings;
        m.from.tell(Change{state.now});
        mall.tell(Meet{state.now, ctx.self()});
        return behaviors::same;
      },
      [mall](context& ctx, creature_state& state, Change m) {
        state.now = m.to;
        ++state.meetings;
        mall.tell(Meet{state.now, ctx.self()});
        return behaviors::same;
      },
      [mall](creature_state& state, Exit) {
        mall.tell(Faded{state.meetings});
        return behaviors::stopped;
      });
}

struct mall_state {
  std::int64_t left = 0;    // meetings
  std::int64_t living = 0;  // creatures
  std::int64_t met = 0;
  std::optional<casty::actor_ref<Creature>> waiting = {};
  std::optional<casty::reply_to<std::int64_t>> reply = {};
};

void open(casty::actor_context<Mall>& ctx, mall_state& state, const Open& m) {
  state.left = m.meetings;
  state.living = m.creatures;
  state.reply = m.reply;
  for (std::int64_t each = 0; each < m.creatures; ++each) {
    const auto first = static_cast<color>(each % 3);
    const auto made = ctx.system().spawn(creature(first, ctx.self()));
    ctx.self().tell(Meet{first, made});
  }
}

casty::behavior<Mall> mall() {
  return behaviors::with_state<Mall>(
      mall_state{},
      [](mall_state& state, const Meet& m) {
        if (state.left == 0) {
          m.from.tell(Exit{});
        } else if (state.waiting) {
          state.waiting->tell(m);
          state.waiting.reset();
          --state.left;
        } else {
          state.waiting = m.from;
        }
        return behaviors::same;
      },
      [](mall_state& state, Faded m) -> casty::outcome {
        state.met += m.meetings;
        if (--state.living > 0) {
          return behaviors::same;
        }
        state.reply->tell(state.met);
        return behaviors::stopped;
      },
      [](casty::actor_context<Mall>& ctx, mall_state& state, const Open& m) {
        open(ctx, state, m);
        return behaviors::same;
      });
}

void chameneos(benchmark::State& state) {
  const std::int64_t creatures = bench::size(100, 10);
  const std::int64_t meetings = bench::length(200'000, 200);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto place = system.spawn(mall());
    const std::int64_t met =
        system.ask<Open>(place, creatures, meetings).within(bench::timeout_max).get();
    bench::require(met == 2 * meetings, "a meeting is missing");
  });
}
BENCHMARK(chameneos)->Apply(bench::on_workers);

}  // namespace
