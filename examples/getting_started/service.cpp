// One node that serves its rooms through HTTP, until it gets a signal.
#include <exception>
#include <iostream>

#include <casty/cluster.hpp>
#include <casty/http.hpp>

#include "room.hpp"

constexpr casty::entity_type<Room> rooms("rooms");

int main() try {
  casty::clustered_actor_system node({.name = "museum", .storage = "sqlite:service.db"});
  node.host(rooms, room());

  casty::http_gateway api(node, {.port = 8080});
  api.expose<Admit>(rooms);

  std::cout << "the service has started\n" << std::flush;
  return node.run_until_signal() ? 0 : 1;
} catch (const std::exception& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
