#include "casty/core/address.hpp"

#include <algorithm>
#include <concepts>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Stop {};

casty::behavior<Stop> stopping() {
  return behaviors::receive<Stop>([](Stop) { return behaviors::stopped; });
}

TEST_CASE("core/address: a path names its actor; a copy of it outlives the system") {
  std::optional<casty::actor_path> path;
  {
    casty::testkit::test_system system;
    const auto to = system.spawn(stopping(), "named");
    path = to.path();
    const casty::actor_path copy = *path;
    path = copy;
    const casty::actor_path& alias = *path;
    *path = alias;
    CHECK(copy == to.path());
  }
  CHECK(path->view() == "/user/named");
  CHECK(path->name() == "named");
  CHECK(std::string(path->c_str()) == "/user/named");
}

TEST_CASE(
    "core/address: a path shows the incarnation of an actor without a name, or that the actor is "
    "dead") {
  casty::testkit::test_system system;
  const auto to = system.spawn(stopping());
  CHECK(to.path().name().substr(0, 1) == "$");
  to.tell(Stop{});
  system.run();
  CHECK(to.path().view() == "/dead");
}

TEST_CASE("core/address: untyped refs are equal for the same incarnation") {
  casty::testkit::test_system system;
  const auto first = system.spawn(stopping(), "same");
  const casty::any_ref known = first;
  casty::any_ref other = system.spawn(stopping(), "other");
  CHECK(known == first);
  CHECK_FALSE(other == known);
  other = known;
  const casty::any_ref& alias = other;
  other = alias;
  CHECK(other == known);

  first.tell(Stop{});
  system.run();
  const auto namesake = system.spawn(stopping(), "same");
  CHECK_FALSE(known == namesake);
  CHECK(known == first);
}

struct Other {};
struct Both : casty::protocol<Other, Stop> {};

static_assert(std::totally_ordered<casty::actor_ref<Stop>>);
static_assert(std::totally_ordered_with<casty::any_ref, casty::actor_ref<Stop>>);

TEST_CASE("core/address: hash and order agree with equality, also after the actor has stopped") {
  casty::testkit::test_system system;
  const auto whole = system.spawn(behaviors::receive<Both>(behaviors::ignore<Other, Stop>), "a");
  const casty::actor_ref<Stop> narrowed = whole;
  std::set<casty::actor_ref<Stop>, std::less<>> ordered{narrowed};
  std::unordered_set<casty::any_ref> hashed{whole, narrowed};

  system.stop(whole);
  system.run();
  const auto successor = system.spawn(stopping(), "a");

  CHECK(std::is_eq(whole <=> narrowed));
  CHECK(std::hash<casty::actor_ref<Stop>>()(narrowed) == std::hash<casty::any_ref>()(whole));
  CHECK(ordered.insert(successor).second);
  CHECK(ordered.contains(casty::any_ref(whole)));
  CHECK_FALSE(hashed.contains(successor));
  CHECK(hashed.erase(narrowed) == 1);
  CHECK(hashed.empty());
}

TEST_CASE("core/address: the order of refs in a seeded system does not depend on earlier runs") {
  for (unsigned seed = 1; seed <= 5; ++seed) {
    std::vector<casty::any_ref> spawned;
    casty::testkit::test_system system(seed);

    for (unsigned each = 0; each < 50; ++each) {
      const auto parent = system.spawn(behaviors::setup<Stop>([&](auto& ctx) {
        spawned.push_back(ctx.self());
        spawned.push_back(ctx.spawn(stopping()));
        return stopping();
      }));
      if (each % (seed + 1) == 0) {
        parent.tell(Stop{});
      }
      system.run();
    }

    CHECK(std::ranges::is_sorted(spawned));
  }
}

struct Observer : casty::protocol<casty::terminated, Other> {};

TEST_CASE("core/address: an untyped ref can be watched and unwatched") {
  std::multiset<std::string> received;
  casty::testkit::test_system system;

  system.spawn(behaviors::setup<Observer>([&](casty::actor_context<Observer>& ctx) {
    ctx.watch_with(casty::any_ref(ctx.spawn(stopping())), Other{});
    ctx.spawn(stopping(), "watched");
    const casty::any_ref unwatched = ctx.spawn(stopping());
    for (const casty::any_ref child : ctx.children()) {
      ctx.watch(child);
      ctx.stop(child);
    }
    ctx.unwatch(unwatched);
    const casty::any_ref nobody(casty::detail::actor_handle{});  // as in some dead letters
    ctx.watch(nobody);
    ctx.unwatch(nobody);
    ctx.watch_with(nobody, Other{});
    return behaviors::receive<Observer>(
        [&](const casty::terminated& m) {
          received.emplace(m.ref.path().name());
          return behaviors::same;
        },
        [&](Other) {
          received.emplace("other");
          return behaviors::same;
        });
  }));
  system.run();

  CHECK(received == std::multiset<std::string>{"other", "other", "watched"});
}

}  // namespace
