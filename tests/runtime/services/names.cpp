#include "runtime/services/names.hpp"

#include <cstddef>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/resident_bytes.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Grow {
  int levels;
};
using Refs = std::vector<casty::any_ref>;

// Spawns a child that does the same, so many levels deep.
casty::behavior<Grow> grower(Refs& refs, const std::string& name) {
  return behaviors::receive<Grow>([&refs, name](auto& ctx, Grow m) {
    refs.emplace_back(ctx.self());
    if (m.levels > 1) {
      ctx.spawn(grower(refs, name), name).tell(Grow{m.levels - 1});
    }
    return behaviors::same;
  });
}

constexpr int deep = 20'000;
constexpr std::size_t megabyte = 1'000'000;

TEST_CASE(
    "runtime/services/names: paths of a deep tree take linear memory, even after they were read") {
  for (const std::string name : {"child", ""}) {
    Refs refs;
    refs.reserve(deep);
    casty::testkit::test_system system;
    [[maybe_unused]] const std::size_t bytes_before = support::resident_bytes();
    system.spawn(grower(refs, name), name).tell(Grow{deep});
    system.run();
    REQUIRE(refs.size() == deep);
    std::size_t characters = 0;
    for (std::size_t each = deep - 500; each < deep; ++each) {
      characters += refs[each].path().view().size();
    }

    CHECK(characters > 50 * megabyte);
#ifndef CASTY_SANITIZED  // a sanitizer keeps memory that has been freed
    CHECK(support::resident_bytes() < bytes_before + 50 * megabyte);
#endif
  }
}

TEST_CASE("runtime/services/names: watchers in a deep tree get the whole paths") {
  constexpr int levels = 50;
  for (const std::string name : {"child", ""}) {
    Refs refs;
    std::vector<std::string> paths;
    std::vector<std::string> stopped_paths;
    casty::testkit::test_system system;
    const auto top = system.spawn(grower(refs, name), name);
    top.tell(Grow{levels});
    system.run();
    for (const casty::any_ref& each : refs) {
      paths.emplace(paths.begin(), each.path().view());
    }
    system.event_stream().subscribe([&stopped_paths](const casty::actor_stopped& event) {
      stopped_paths.emplace_back(event.ref.path().view());
    });
    system.stop(top);
    system.run();

    CHECK(stopped_paths == paths);
    CHECK(refs.back().path().view() == "/dead");
  }
}

TEST_CASE("runtime/services/names: a path of a million steps can be written and released") {
  using namespace casty::detail;
  constexpr std::uint64_t steps = 1'000'000;
  path_step* last = user_step();
  for (std::uint64_t number = 1; number < steps; ++number) {
    last = make_step(last, number, number % 2 == 0 ? "a" : "");
  }
  const casty::any_ref deepest(actor_handle{}, make_path(last, steps));
  const casty::actor_path path = deepest.path();

  CHECK(path.view().substr(0, 12) == "/user/$1/a/$");
  CHECK(path.name() == "$1000000");
}

TEST_CASE("runtime/services/names: the name of an actor is any text, which its path escapes") {
  struct Go {};
  casty::actor_system system;
  const auto path_of = [&system](std::string_view name) {
    const auto actor = system.spawn(casty::behaviors::receive<Go>([](Go) {}), name);
    return std::string(casty::any_ref(actor).path().view());
  };

  CHECK(path_of("Jos\xC3\xA9") == "/user/Jos%C3%A9");
  CHECK(path_of("Jos%C3%A9") == "/user/Jos%25C3%25A9");
  CHECK(path_of("[::1]:80") == "/user/%5B::1%5D:80");
  CHECK(path_of("$1/a\nb$") == "/user/%241%2Fa%0Ab$");
  CHECK(path_of(std::string(5000, 'x')).size() == 5006);
}

}  // namespace
