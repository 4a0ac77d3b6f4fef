// A program whose type has a new name, or that has gained a type.
#include "sharding/storage/rename_guard.hpp"

#include <initializer_list>
#include <string>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "support/folder.hpp"

namespace rename_guard_test {

using doctest::Contains;
namespace behaviors = casty::behaviors;

struct Visit {
  casty::reply_to<int> reply_to;
};
struct Visited {};

namespace {

constexpr casty::entity_type<Visit> pages("pages");
constexpr casty::entity_type<Visit> sites("sites");

struct Machine {
  // Hosts these types, and visits an entity of the first one. Returns its count, or the refusal.
  [[nodiscard]] std::string run(std::initializer_list<casty::entity_type<Visit>> types,
                                bool starts_empty = false) const try {
    const auto visit = [](casty::entity_context<Visit, Visited>& ctx, int count,
                          const Visit& /*m*/) {
      ctx.persist(Visited{});
      return count + 1;
    };
    const auto apply = [](int& count, Visited /*e*/) { ++count; };
    casty::cluster_options options{.workers = 1, .log = casty::log_level::off};
    options.storage = "sqlite:" + files.file("e.db");
    casty::clustered_actor_system node(options);
    for (const auto& each : types) {
      (void)node.host(
          each,
          behaviors::entity(0, casty::on_event<Visited>(apply), casty::on_command<Visit>(visit)),
          {.num_shards = 1, .starts_empty = starts_empty});
    }
    node.started();
    return std::to_string(node.ask<Visit>((*types.begin())["a"]).get());
  } catch (const casty::error& refused) {
    return refused.what();
  }

  support::folder files;
};

TEST_CASE_FIXTURE(Machine, "sharding/storage/rename_guard: each start with the new name fails") {
  CHECK(run({pages}) == "1");

  for (int start = 0; start < 2; ++start) {
    CHECK(run({sites}).c_str() == Contains("'sites' would begin empty beside the data of 'pages'"));
  }

  CHECK(run({pages}) == "2");
}

TEST_CASE_FIXTURE(Machine, "sharding/storage/rename_guard: a type may be added, and then dropped") {
  CHECK(run({pages}) == "1");

  CHECK(run({pages, sites}) == "2");

  CHECK(run({sites}) == "1");
}

TEST_CASE_FIXTURE(Machine, "sharding/storage/rename_guard: the user can accept an empty start") {
  CHECK(run({pages}) == "1");

  CHECK(run({sites}, true) == "1");
}

}  // namespace

}  // namespace rename_guard_test
