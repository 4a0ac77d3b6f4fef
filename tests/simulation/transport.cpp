#include "simulation/transport.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

namespace {

using casty::duration;
using addresses = std::vector<std::string>;

TEST_CASE("simulation/transport: names have the addresses that the fabric knows") {
  casty::simulation::world simulation(1);
  casty::simulation::fabric network(simulation);
  casty::simulation::simulated_transport transport(network, "a:1");
  network.set_addresses("seeds.example:1", {"a:1", "b:1"});
  network.set_addresses("silent.example:1", {});
  std::vector<addresses> found;
  std::string reason;
  std::vector<std::unique_ptr<casty::net::operation>> requests;
  for (const char* each : {"seeds.example:1", "b:1", "silent.example:1"}) {
    requests.push_back(transport.resolve(each, [&](const addresses& got, std::string_view text) {
      found.push_back(got);
      reason = text;
    }));
  }

  simulation.run_for(duration::seconds(1));
  CHECK(found == std::vector<addresses>{{"a:1", "b:1"}, {"b:1"}});
  simulation.run_for(duration::seconds(4));
  CHECK(found.size() == 3);
  CHECK(reason == "no name server replies");
}

}  // namespace
