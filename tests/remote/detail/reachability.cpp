#include "casty/remote/detail/reachability.hpp"

#include <map>
#include <type_traits>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster/broadcast.hpp"
#include "casty/runtime/receptionist.hpp"
#include "support/adapted_types.hpp"
#include "support/cluster_world.hpp"
#include "support/simulated_members.hpp"

namespace reachability_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

struct Printed {
  template <class Writer>
  void serialize(Writer& writer) const {
    writer.write_number(1);
  }
};
struct Print {
  std::map<int, casty::actor_ref<Printed>> printers;
};
struct Printer : casty::protocol<Print> {
  [[maybe_unused]] static constexpr bool casty_local = true;
};
struct Notify {
  std::variant<int, casty::actor_ref<int>> listener;
  std::map<int, casty::actor_ref<int>> others = {};
};
struct Local : casty::protocol<Notify> {
  [[maybe_unused]] static constexpr bool casty_local = true;
};

static_assert(casty::detail::can_be_found<adapted::Order>);
static_assert(casty::detail::can_be_found<adapted::Find>);
static_assert(!casty::detail::can_be_found<Local>);

struct State {
  std::map<unsigned, casty::broadcast_ref<Notify>> broadcasts;
  int received = 0;
};

template <class Protocol>
void offer(simulation::node& node, const char* name) {
  const auto actor =
      node.system().spawn(behaviors::receive<Protocol>(behaviors::ignore<Notify>), name);
  casty::receptionist(node.system()).register_service(casty::service_key<Protocol>(name), actor);
}

void start(simulation::node& node, State& state) {
  offer<Local>(node, "local");
  offer<Notify>(node, "shared");
  const auto count = [&state](const Notify&) { ++state.received; };
  state.broadcasts.emplace(
      node.number(),
      node.system().spawn(behaviors::broadcasted(behaviors::receive<Notify>(count)), "all"));
}

TEST_CASE("remote/detail/reachability: a service is shared unless its protocol is local") {
  support::on_formed_clusters<State>(3, start, [](simulation::cluster& c, const State& /*state*/) {
    const casty::receptionist desk(c[0].system());

    CHECK(desk.find(casty::service_key<Local>("local")).get().size() == 1);
    CHECK(desk.find(casty::service_key<Notify>("shared")).get().size() == 3);
  });
}

TEST_CASE("remote/detail/reachability: a broadcast with refs in containers reaches each node") {
  support::on_formed_clusters<State>(3, start, [](simulation::cluster& c, const State& state) {
    state.broadcasts.at(0).tell(Notify{1});
    c.run_for(casty::duration::seconds(1));

    CHECK(state.received == 3);
  });
}

TEST_CASE("remote/detail/reachability: a name compiles no function of a local protocol") {
  const support::cluster_world world(1);

  world[0].spawn(behaviors::receive<Printer>(behaviors::ignore<Print>), "printer");

  CHECK(casty::detail::description_of(casty::detail::identity_of<Printer>()) == nullptr);
}

}  // namespace reachability_test
