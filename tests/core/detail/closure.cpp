#include "casty/core/detail/closure.hpp"

#include <memory>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;

struct Start {};
struct Identify {
  casty::reply_to<casty::any_ref> reply_to;
};
struct Game : casty::protocol<Start, Identify> {};
using Context = casty::actor_context<Game>;

behavior<Game> playing(Context& ctx) {
  return behaviors::receive<Game>(
      [&ctx](const Identify& request) {
        request.reply_to.tell(casty::any_ref(ctx.self()));
        return behaviors::same;
      },
      behaviors::ignore<Start>);
}

void check_kept_contexts(const behavior<Game>& first) {
  constexpr int count = 5000;  // fills several chunks of cells
  casty::testkit::test_system system;
  std::vector<casty::actor_ref<Game>> games;
  for (int each = 0; each < count; ++each) {
    games.emplace_back(system.spawn(first)).tell(Start{});
  }
  system.drain();

  int right = 0;
  for (const auto& game : games) {
    right += system.ask<Identify>(game).get() == game ? 1 : 0;
  }

  CHECK(right == count);
}

TEST_CASE("core/detail/closure: a returned behavior may keep the context") {
  check_kept_contexts(behaviors::receive<Game>([](Context& ctx, Start) { return playing(ctx); },
                                               behaviors::ignore<Identify>));
  check_kept_contexts(behaviors::receive<Game>(behaviors::otherwise(&playing)));
}

TEST_CASE("core/detail/closure: a returned state may keep the context") {
  struct Kept {
    Context* ctx = nullptr;
  };
  check_kept_contexts(behaviors::with_state<Game>(
      Kept{}, [](Context& ctx, Start) { return Kept{&ctx}; },
      [](const Kept& kept, const Identify& request) {
        request.reply_to.tell(casty::any_ref(kept.ctx->self()));
        return behaviors::same;
      }));
}

struct Add {
  casty::reply_to<int> reply_to;
};
struct Scene {
  std::vector<std::unique_ptr<int>> nodes;

  casty::outcome add(const Add& request) {
    nodes.push_back(std::make_unique<int>());
    request.reply_to.tell(static_cast<int>(nodes.size()));
    return behaviors::same;
  }
};
behavior<Add> scene() { return behaviors::with_state<Add>(Scene{}, &Scene::add); }

TEST_CASE("core/detail/closure: a state may own a container of move-only elements") {
  casty::testkit::test_system system;
  const auto actor = system.spawn(scene());

  CHECK(system.ask<Add>(actor).get() == 1);
  CHECK(system.ask<Add>(actor).get() == 2);
}

template <class Argument>
struct Owner {
  Scene owned;
  casty::outcome operator()(Argument /*argument*/) const { return behaviors::stopped; }
};

TEST_CASE("core/detail/closure: a copy of a behavior with move-only elements throws") {
  const auto copy = [](const behavior<Add>& original) { (void)behavior<Add>(original); };

  CHECK_THROWS_AS(copy(scene()), casty::error);
  CHECK_THROWS_AS(copy(behaviors::receive<Add>(Owner<const Add&>{})), casty::error);
  CHECK_THROWS_AS(copy(behaviors::setup<Add>(Owner<casty::actor_context<Add>&>{})), casty::error);
}

}  // namespace
