// A program with hidden symbols, which loads plugin.cpp with RTLD_LOCAL.
//
// usage: host PLUGIN
#include <dlfcn.h>

#include <array>
#include <atomic>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <utility>

#include "casty/observe.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "casty/runtime/routers.hpp"

#include "shared.hpp"

struct Namesake {
  int first;
};

namespace {

namespace behaviors = casty::behaviors;

struct Secret {};

const casty::system_options quiet{.workers = 1, .log = casty::log_level::error};
const casty::cluster_options quiet_node{.workers = 1, .log = casty::log_level::error};

// Counts the events of one type while `act` runs.
template <class Event>
int count_events(void (*act)(casty::actor_system&)) {
  std::atomic<int> count = 0;
  casty::actor_system system(quiet);
  system.event_stream().subscribe([&](const Event&) { ++count; });
  act(system);
  system.drain();
  return count;
}

casty::behavior<Tick> mortal() {
  return behaviors::receive<Tick>([](Tick) { return behaviors::stopped; });
}

void lose_a_tick(casty::actor_system& system) {
  const auto actor = system.spawn(mortal());
  actor.tell(Tick{});
  actor.tell(Tick{});
}

void refuse_a_dead_letter(casty::actor_system& system) {
  const auto actor = system.spawn(behaviors::receive<casty::dead_letter>(
      [](const casty::dead_letter&) { return behaviors::unhandled; }));
  actor.tell(casty::dead_letter{"Tick", casty::dead_letter_reason::stopped, actor});
}

bool keeps_private_types_apart(const Plugin& plugin) {
  struct Local {};
  return count_events<Secret>(plugin.publish_private_types) == 0 &&
         count_events<Local>(plugin.publish_private_types) == 0;
}

bool plugin_gets_events(const Plugin& plugin) {
  casty::actor_system system(quiet);
  return plugin.count_stopped_actors(system) == 1;
}

bool finds_service(const Plugin& plugin) {
  casty::actor_system system(quiet);
  const auto counter = plugin.spawn_counter(system);
  const auto found =
      casty::receptionist(system).find(casty::service_key<Counter>("counters")).get();
  return found.size() == 1 && *found.begin() == counter;
}

bool looks_up_equal_refs(const Plugin& plugin) {
  casty::clustered_actor_system server(quiet_node);
  casty::clustered_actor_system client(quiet_node);
  const auto counter = plugin.spawn_counter(server);
  const std::string address(server.address());
  const auto remote = client.lookup<Counter>("/user/counter", address).get();
  return server.lookup<Counter>("/user/counter", address).get() == counter &&
         plugin.look_up_counter(server, address) == counter &&
         plugin.look_up_counter(client, address) == remote && client.ask<Get>(remote).get() == 42;
}

bool shares_probe(const Plugin& plugin) {
  casty::testkit::test_system system;
  casty::testkit::probe<Tick> probe(system);
  probe.ref().tell(Tick{3});
  return plugin.expect_tick(probe) == 3;
}

// Without position-independent code, a function of casty has another address in this program.
bool routes_to_group(const Plugin& plugin) {
  casty::actor_system system(quiet);
  const auto group = system.spawn(behaviors::group(casty::service_key<Counter>("counters")));
  system.drain();
  plugin.spawn_counter(system);
  system.drain();
  return system.ask<Get>(group).get() == 42;
}

bool catches_errors() {
  try {
    (void)casty::sqlite_journal("missing/folder/events.db");
  } catch (const casty::error&) {
    return true;
  }
  return false;
}

// A thread has the name of the program until it names itself.
bool names_threads() {
  const casty::journal journal = casty::sqlite_journal("threads.db");
  casty::clustered_actor_system node(quiet_node);
  const casty::observer observer(node, {.port = 0});
  node.spawn(mortal(), "blocking", {.dispatcher = casty::dispatcher::blocking});
  node.log().error("this line starts the thread of the log");
  const std::multiset<std::string> expected{"casty-ded-0",   "casty-journal", "casty-log",
                                            "casty-network", "casty-observe", "casty-turns",
                                            "casty-work-0",  "host"};
  std::multiset<std::string> names;
  while (names.empty() || names.count("host") > 1) {
    names.clear();
    for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
      if (std::string name; std::getline(std::ifstream(task.path() / "comm"), name)) {
        names.insert(name);
      }
    }
  }
  return names == expected;
}

}  // namespace

int main(int count, char** arguments) {
  void* const library = count == 2 ? ::dlopen(arguments[1], RTLD_NOW | RTLD_LOCAL) : nullptr;
  if (library == nullptr) {
    std::puts("the plugin cannot be loaded");
    return 2;
  }
  const Plugin& plugin = *static_cast<const Plugin*>(::dlsym(library, "plugin"));
  const std::array results{
      std::pair{"each thread has a name", names_threads()},
      std::pair{"the program catches casty's errors", catches_errors()},
      std::pair{"the program gets casty's events",
                count_events<casty::dead_letter>(lose_a_tick) == 1},
      std::pair{"a lost dead letter causes no further one",
                count_events<casty::dead_letter>(refuse_a_dead_letter) == 0},
      std::pair{"the plugin gets casty's events", plugin_gets_events(plugin)},
      std::pair{"the program gets the plugin's events",
                count_events<Tick>(plugin.publish_tick) == 1},
      std::pair{"private types of equal names differ", keeps_private_types_apart(plugin)},
      std::pair{"types of different sizes differ",
                count_events<Namesake>(plugin.publish_larger_namesake) == 0},
      std::pair{"the program finds the plugin's service", finds_service(plugin)},
      std::pair{"a group routes to the plugin's service", routes_to_group(plugin)},
      std::pair{"both look up equal refs", looks_up_equal_refs(plugin)},
      std::pair{"the plugin reads the program's probe", shares_probe(plugin)},
      std::pair{
          "a plugin with codecs stays loaded",
          ::dlclose(library) == 0 && ::dlopen(arguments[1], RTLD_NOW | RTLD_NOLOAD) != nullptr}};
  for (const auto& [claim, holds] : results) {
    std::printf("%s: %s\n", holds ? "passed" : "failed", claim);
  }
}
