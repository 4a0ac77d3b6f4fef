// One of three nodes. It reads lines such as "egypt 2", and prints the new total of the room.
#include <cstdint>
#include <exception>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>
#include <string>

#include <unistd.h>

#include <casty/cluster.hpp>
#include <casty/observe.hpp>

#include "room.hpp"

constexpr casty::entity_type<Room> rooms("rooms");

void serve(casty::clustered_actor_system& node) {
  for (std::string line; std::getline(std::cin, line);) {
    std::string name;
    int people = 0;
    if (!(std::istringstream(line) >> name >> people)) {
      std::cout << "type a room and a number, such as: egypt 2\n";
    } else if (const auto total = node.ask<Admit>(rooms[name], people).wait()) {
      std::cout << name << ": " << total.value() << '\n';
    } else {
      std::cout << total.exception().what() << '\n';
    }
  }
}

void run_node(int number) {
  const std::string folder = "node-" + std::to_string(number);
  std::filesystem::create_directory(folder);

  casty::clustered_actor_system node(casty::cluster_options{
      .name = "museum",
      .host = "127.0.0.1",
      .port = static_cast<std::uint16_t>(25520 + number),
      .seed_nodes = {"127.0.0.1:25521", "127.0.0.1:25522", "127.0.0.1:25523"},
      .storage = "sqlite:" + folder + "/rooms.db"});
  casty::observer observer(node, {.port = static_cast<std::uint16_t>(9460 + number)});

  node.host(rooms, room(), {.num_shards = 12});
  observer.set_ready();  // after the last type

  std::ofstream(folder + "/pid") << getpid() << '\n';
  std::cout << "node " << number << " has started\n";
  serve(node);
}

int main(int argument_count, char** arguments) try {
  const std::string number = argument_count == 2 ? arguments[1] : "";
  if (number != "1" && number != "2" && number != "3") {
    std::cerr << "usage: node 1|2|3\n";
    return 2;
  }
  run_node(std::stoi(number));
} catch (const std::exception& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
