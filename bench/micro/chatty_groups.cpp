// Measures many independent groups of actors that only pass messages. Each group is a ring with one
// token. Its members have no parent, or start as children on the worker of one parent.
#include <cstdint>
#include <optional>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

constexpr std::int64_t members = 8;

struct Member;
struct Token {
  std::int64_t hops_left;
};
struct Link {
  casty::actor_ref<Member> next;
};
struct Member : casty::protocol<Token, Link> {};

struct Finished {};
struct Start {
  std::int64_t groups;
  std::int64_t hops;  // in each group
  casty::reply_to<std::int64_t> reply;
};
struct Referee : casty::protocol<Finished, Start> {};

// Each member stops in the last round of the token.
casty::behavior<Member> member(casty::actor_ref<Referee> referee) {
  using successor = std::optional<casty::actor_ref<Member>>;
  return behaviors::with_state<Member>(
      successor(),
      [referee](successor& next, Token token) -> casty::outcome {
        if (next && token.hops_left > 0) {
          next->tell(Token{token.hops_left - 1});
        } else {
          bench::require(token.hops_left == 0, "a ring is open");
          referee.tell(Finished{});
        }
        return token.hops_left < members ? casty::outcome::stopped : casty::outcome::same;
      },
      [](successor& next, const Link& link) {
        next = link.next;
        return behaviors::same;
      });
}

void start_group(casty::actor_context<Referee>& ctx, bool are_children, std::int64_t hops) {
  const auto spawn = [&] {
    return are_children ? ctx.spawn(member(ctx.self())) : ctx.system().spawn(member(ctx.self()));
  };
  const casty::actor_ref<Member> first = spawn();
  casty::actor_ref<Member> last = first;
  for (std::int64_t each = 1; each < members; ++each) {
    const casty::actor_ref<Member> added = spawn();
    last.tell(Link{added});
    last = added;
  }
  last.tell(Link{first});
  first.tell(Token{hops});
}

struct score {
  std::int64_t groups = 0;
  std::int64_t finished = 0;
  casty::reply_to<std::int64_t> reply = casty::ignored;
};

casty::behavior<Referee> referee(bool are_children) {
  return behaviors::with_state<Referee>(
      score{},
      [](score& state, Finished) -> casty::outcome {
        if (++state.finished < state.groups) {
          return behaviors::same;
        }
        state.reply.tell(state.finished);
        return behaviors::stopped;
      },
      [are_children](casty::actor_context<Referee>& ctx, score& state, const Start& start) {
        state = {start.groups, 0, start.reply};
        for (std::int64_t each = 0; each < start.groups; ++each) {
          start_group(ctx, are_children, start.hops);
        }
        return behaviors::same;
      });
}

void chatty_groups(benchmark::State& state, std::int64_t count, bool are_children) {
  const std::int64_t groups = bench::size(count, 4);
  const std::int64_t hops = bench::size(32'000'000 / count, 100);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto root = system.spawn(referee(are_children));
    bench::require(system.ask<Start>(root, groups, hops).within(bench::timeout_max).get() == groups,
                   "a group is missing");
  });
}
BENCHMARK_CAPTURE(chatty_groups, few, 64, false)->Apply(bench::on_workers);
BENCHMARK_CAPTURE(chatty_groups, many, 500, false)->Apply(bench::on_workers);
BENCHMARK_CAPTURE(chatty_groups, children, 500, true)->Apply(bench::on_workers);

}  // namespace
