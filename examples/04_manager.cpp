// Child actors: a manager spawns workers, watches them, and is notified when they stop.
#include <cstdio>
#include <map>
#include <string>

#include "casty/actor.hpp"

namespace behaviors = casty::behaviors;
using casty::behavior;

struct Task {
  std::string description;
};
struct Quit {};
struct Worker : casty::protocol<Task, Quit> {};
struct Hire {
  std::string name;
};
struct Assign {
  std::string worker;
  std::string task;
};
struct Dismiss {
  std::string worker;
};
struct Manager : casty::protocol<Hire, Assign, Dismiss, casty::terminated> {};

behavior<Worker> worker(std::string name) {
  return behaviors::receive<Worker>(
      [=](const Task& m) {
        std::printf("[%s] working on: %s\n", name.c_str(), m.description.c_str());
      },
      [](Quit) { return behaviors::stopped; });
}

struct Workers {
  std::map<std::string, casty::actor_ref<Worker>> by_name;
  std::map<casty::any_ref, std::string> names;
};

behavior<Manager> manager() {
  return behaviors::with_state<Manager>(  // the handlers share one state
      Workers{},
      // part: starting a child
      [](auto& ctx, Workers& workers, const Hire& m) {
        auto ref = ctx.spawn(worker(m.name), m.name);
        ctx.watch(ref);  // requires casty::terminated in the protocol
        workers.by_name.emplace(m.name, ref);
        workers.names.emplace(ref, m.name);
      },
      // end of part
      [](const Workers& workers, const Assign& m) {
        if (auto found = workers.by_name.find(m.worker); found != workers.by_name.end())
          found->second.tell<Task>(m.task);
      },
      [](const Workers& workers, const Dismiss& m) { workers.by_name.at(m.worker).tell(Quit{}); },
      [](auto& ctx, Workers& workers, casty::terminated const& m) {
        ctx.log().info("worker stopped", {{"path", m.ref.path()}});
        workers.by_name.erase(workers.names.at(m.ref));
        workers.names.erase(m.ref);
      });
}

void run(casty::actor_system& system) {
  auto boss = system.spawn(manager(), "manager");
  boss.tell<Hire>("alice");
  boss.tell<Hire>("bob");
  boss.tell<Assign>("alice", "implement login");
  boss.tell<Assign>("bob", "write tests");
  boss.tell<Dismiss>("bob");
  system.drain();
}

int main() {
  casty::actor_system system("office");
  run(system);
}
// In any order:
// [alice] working on: implement login
// [bob] working on: write tests
