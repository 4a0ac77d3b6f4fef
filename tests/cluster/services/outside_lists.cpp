#include "cluster/services/outside_lists.hpp"

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/system.hpp"
#include "simulation/store_server.hpp"
#include "simulation/transport.hpp"

namespace {

struct lists_beside_log {
  using database_state = casty::simulation::database_state;

  void read() {
    lists->read("accounts", [this](const std::string& bytes) { replies.push_back(bytes); });
  }
  void settle() { world.run_for(casty::duration::seconds(30)); }

  casty::actor_system system{{.workers = 1, .log = casty::log_level::off}};
  casty::simulation::world world{1};
  casty::simulation::fabric fabric{world};
  casty::simulation::simulated_transport transport{fabric, "alpha:1"};
  casty::simulation::store_server server;
  database_state link = database_state::good;
  casty::simulation::store_connection store{world, server, link, transport};
  std::unique_ptr<casty::cluster::outside_lists> lists =
      std::make_unique<casty::cluster::outside_lists>(system.log(), transport, store);
  std::vector<std::string> replies;
};

TEST_CASE_FIXTURE(lists_beside_log, "cluster/services/outside_lists: a read waits for the store") {
  link = database_state::down;
  read();
  settle();
  CHECK(replies.empty());

  link = database_state::good;
  settle();

  CHECK(replies == std::vector<std::string>{""});
}

TEST_CASE_FIXTURE(lists_beside_log,
                  "cluster/services/outside_lists: the highest version outlasts outage and log") {
  link = database_state::down;
  lists->keep("accounts", 1, "one");
  lists->keep("accounts", 3, "three");
  lists->keep("accounts", 2, "two");
  settle();

  link = database_state::good;
  settle();
  server.content.delete_log();
  read();
  settle();

  CHECK(replies == std::vector<std::string>{"three"});
}

TEST_CASE_FIXTURE(lists_beside_log, "cluster/services/outside_lists: no callback follows its end") {
  lists->read("orders", [this](const std::string& /*bytes*/) { lists.reset(); });
  read();

  settle();

  CHECK(lists == nullptr);
  CHECK(replies.empty());
}

}  // namespace
