// A projection cannot overlook an erasure.
#include <chrono>
#include <cstdint>
#include <set>
#include <string>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/sharding/projection.hpp"
#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"

namespace projections_erasure_test {

using namespace std::chrono_literals;
namespace simulation = casty::simulation;

struct Open {
  casty::reply_to<casty::done> reply_to;
};
struct Close {
  casty::reply_to<casty::done> reply_to;
};
struct Account : casty::protocol<Open, Close> {};
struct Opened {};

namespace {

constexpr casty::entity_type<Account> accounts("accounts");

struct bank {
  template <class Scenario>
  void run(const Scenario& scenario) {
    using context = casty::entity_context<Account, Opened>;
    const simulation::options options{.nodes = 1, .node = {.storage = "sqlite:events"}};
    (void)simulation::run(
        log.with(options), [](simulation::node& /*node*/) {},
        [&](simulation::cluster& nodes) {
          const auto all = nodes[0].system().host(
              accounts,
              casty::behaviors::entity(
                  0, casty::on_event<Opened>([](int& count, Opened /*e*/) { ++count; }),
                  casty::on_command<Account>(
                      [](context& ctx, const Open& /*m*/) { ctx.persist(Opened{}); },
                      [](context& ctx, const Close& /*m*/) { ctx.erase(); })),
              {.num_shards = 1});
          nodes[0].system().ask<Open>(accounts["a"]).get();
          scenario(nodes, all);
        });
  }
  [[nodiscard]] auto add_row() {
    return
        [this](const casty::event_position& at, const Opened& /*e*/) { rows.emplace(at.entity); };
  }
  void project_without_erasures(const casty::sharded_ref<Account>& all) {
    all.project("rows", [this](std::uint32_t /*part*/) {
      return casty::shard_projection{.on_event = casty::on_positioned_event<Opened>(add_row())};
    });
  }

  std::set<std::string> rows;
  support::recorded_log log;
};

TEST_CASE("sharding/type_projections: an erasure is refused if a projection would overlook it") {
  bank own;
  own.run([&own](simulation::cluster& nodes, const casty::sharded_ref<Account>& all) {
    own.project_without_erasures(all);

    const casty::result<bool> erased = nodes[0].system().erase(accounts["a"]).wait();

    CHECK(erased.error() == casty::errc::bad_argument);
    CHECK(support::error_text(erased).find("entity_erased") != std::string::npos);
    CHECK_FALSE(nodes[0].system().ask<Close>(accounts["a"]).wait().has_value());
  });
}

TEST_CASE(
    "sharding/type_projections: a later projection stops at an erasure that it cannot handle") {
  bank own;
  own.run([&own](simulation::cluster& nodes, const casty::sharded_ref<Account>& all) {
    CHECK(nodes[0].system().erase(accounts["a"]).get());
    own.project_without_erasures(all);
    nodes[0].system().ask<Open>(accounts["b"]).get();
    nodes.run_for(10s);

    CHECK(own.rows.empty());
    CHECK(own.log.has_in_field("entity_erased"));
  });
}

}  // namespace

}  // namespace projections_erasure_test
