// Measures messages between actors that ping each other at random.
#include <memory>
#include <random>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Member;
struct Pong {};
struct Ping {
  casty::actor_ref<Pong> from;
};
using neighbours = std::shared_ptr<const std::vector<casty::actor_ref<Member>>>;
struct Begin {
  neighbours members;
};
struct Exit {};
struct Member : casty::protocol<Pong, Ping, Begin, Exit> {};

struct Finished {};
struct Handled {
  std::int64_t pings;
};
struct Start {
  std::int64_t members;
  std::int64_t pings;  // per member
  casty::reply_to<std::int64_t> reply;
};
struct Sink : casty::protocol<Finished, Handled, Start> {};

struct member_state {
  std::minstd_rand random;
  std::int64_t left;  // pings to send
  neighbours members = {};
  std::int64_t handled = 0;
};

void ping(casty::actor_context<Member>& ctx, member_state& state) {
  --state.left;
  (*state.members)[state.random() % state.members->size()].tell(Ping{ctx.self()});
}

casty::behavior<Member> member(unsigned number, std::int64_t pings, casty::actor_ref<Sink> sink) {
  using context = casty::actor_context<Member>;
  return behaviors::with_state<Member>(
      member_state{std::minstd_rand(number + 1), pings},
      [sink](context& ctx, member_state& state, Pong) {
        if (state.left > 0) {
          ping(ctx, state);
        } else {
          sink.tell(Finished{});
        }
        return behaviors::same;
      },
      [](member_state& state, const Ping& m) {
        ++state.handled;
        m.from.tell(Pong{});
        return behaviors::same;
      },
      [](context& ctx, member_state& state, const Begin& m) {
        state.members = m.members;
        ping(ctx, state);
        return behaviors::same;
      },
      [sink](member_state& state, Exit) {
        sink.tell(Handled{state.handled});
        return behaviors::stopped;
      });
}

struct sink_state {
  neighbours members = {};
  std::size_t finished = 0;
  std::size_t ended = 0;
  std::int64_t pings = 0;
  std::optional<casty::reply_to<std::int64_t>> reply = {};
};

void start(casty::actor_context<Sink>& ctx, sink_state& state, const Start& m) {
  std::vector<casty::actor_ref<Member>> made;
  for (std::int64_t each = 0; each < m.members; ++each) {
    made.push_back(ctx.system().spawn(member(static_cast<unsigned>(each), m.pings, ctx.self())));
  }
  state.reply = m.reply;
  state.members = std::make_shared<const std::vector<casty::actor_ref<Member>>>(std::move(made));
  for (const auto& each : *state.members) {
    each.tell(Begin{state.members});
  }
}

casty::behavior<Sink> sink() {
  return behaviors::with_state<Sink>(
      sink_state{},
      [](sink_state& state, Finished) {
        if (++state.finished == state.members->size()) {
          for (const auto& each : *state.members) {
            each.tell(Exit{});
          }
        }
        return behaviors::same;
      },
      [](sink_state& state, Handled m) -> casty::outcome {
        state.pings += m.pings;
        if (++state.ended < state.members->size()) {
          return behaviors::same;
        }
        state.reply->tell(state.pings);
        return behaviors::stopped;
      },
      [](casty::actor_context<Sink>& ctx, sink_state& state, const Start& m) {
        start(ctx, state, m);
        return behaviors::same;
      });
}

void big(benchmark::State& state) {
  const std::int64_t members = bench::size(120, 10);
  const std::int64_t pings = bench::size(10'000, 20);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto root = system.spawn(sink());
    const std::int64_t handled =
        system.ask<Start>(root, members, pings).within(bench::timeout_max).get();
    bench::require(handled == members * pings, "a ping is missing");
  });
}
BENCHMARK(big)->Apply(bench::on_workers);

}  // namespace
