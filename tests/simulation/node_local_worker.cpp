// Local workers on simulated nodes.
#include "casty/simulation/node.hpp"

#include <memory>

#include <doctest/doctest.h>

#include "casty/runtime/local_worker.hpp"
#include "casty/simulation.hpp"

namespace {
namespace simulated_local_workers {

namespace simulation = casty::simulation;
using Held = std::unique_ptr<casty::local_worker>;

struct GetWindowWidth {
  casty::reply_to<int> reply_to;
};

casty::behavior<GetWindowWidth> window() {
  return casty::behaviors::receive<GetWindowWidth>([](const GetWindowWidth& m) {
    m.reply_to.tell(640);
    return casty::behaviors::same;
  });
}

TEST_CASE("simulation/node: a local worker serves remote refs, and ends with its process") {
  const auto program = [](simulation::node& node, Held& gui) {
    if (node.number() == 0) {
      gui = std::make_unique<casty::local_worker>(node.system());
      node.system().spawn(window(), "window", {.on = gui.get()});
    }
  };
  const auto scenario = [](simulation::cluster& nodes, Held& gui) {
    auto& caller = nodes[1].system();
    const auto remote = caller.lookup<GetWindowWidth>("/user/window", nodes[0].address()).get();
    CHECK(caller.ask<GetWindowWidth>(remote).get() == 640);

    nodes[0].kill();
    nodes[0].start();
    CHECK_FALSE(gui->has_stopped());
    nodes[0].stop();
    CHECK(gui->has_stopped());
  };

  (void)simulation::explore<Held>(5, {.nodes = 2, .twice = true}, program, scenario);
}

}  // namespace simulated_local_workers
}  // namespace
