// Three processes form a cluster. One of them is killed, and the others go on.
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <future>
#include <string>

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "casty/cluster.hpp"

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;

struct Greet {
  std::string name;
  casty::reply_to<std::string> reply_to;
};

casty::behavior<Greet> greeter(std::string role) {
  return behaviors::receive<Greet>(
      [role](const Greet& m) { return "hello " + m.name + ", this is " + role; });
}

constexpr std::array<const char*, 3> roles{"one", "two", "three"};

// Each run of this program has its own address on the loopback.
std::string host_of_run() {
  const auto run = static_cast<unsigned>(getpid());
  return "127.1." + std::to_string(run / 250 % 250) + "." + std::to_string(run % 250 + 1);
}

// part: options
casty::cluster_options options(const std::string& host, std::size_t node) {
  return {.name = "greeters",
          .host = host,
          .port = static_cast<std::uint16_t>(25520 + node),
          .seed_nodes = {host + ":25520", host + ":25521", host + ":25522"},
          .roles = {roles.at(node)},
          .required_quorum = 3,  // the constructor returns when three members are up
          .log = casty::log_level::error};
}
// end of part

int serve(const std::string& host, std::size_t number) {
  casty::clustered_actor_system node(options(host, number));
  node.spawn(greeter(roles.at(number)), "greeter");
  node.barrier("spawned", 3).get();
  return node.run_until_signal() ? 0 : 1;
}

void greet(casty::clustered_actor_system& node, const std::string& address) {
  const auto other = node.lookup<Greet>("/user/greeter", address).get();
  std::printf("%s\n", node.ask<Greet>(other, "from one").get().c_str());
}

void play(const std::string& host, pid_t victim) {
  casty::clustered_actor_system node(options(host, 0));
  std::printf("%zu members are up\n", node.members().size());
  node.barrier("spawned", 3).get();  // the others have their greeters
  greet(node, host + ":25522");

  std::promise<std::string> removed;
  const casty::scoped_subscription watching(
      node.event_stream(),
      node.event_stream().subscribe([&removed](const casty::member_removed& event) {
        removed.set_value(event.member.roles.at(0));
      }));
  kill(victim, SIGKILL);
  std::printf("%s was removed\n", removed.get_future().get().c_str());
  std::printf("%zu members go on\n", node.members().size());
  greet(node, host + ":25521");
}

int main() {
  const std::string host = host_of_run();
  std::array<pid_t, 3> processes{};
  for (const std::size_t each : {1U, 2U}) {
    processes.at(each) = fork();
    if (processes.at(each) == 0) {
      return serve(host, each);
    }
  }
  int result = 0;
  try {
    play(host, processes[2]);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    result = 1;
  }
  for (const std::size_t each : {1U, 2U}) {
    kill(processes.at(each), SIGTERM);
    waitpid(processes.at(each), nullptr, 0);
  }
  return result;
}
// 3 members are up
// hello from one, this is three
// three was removed
// 2 members go on
// hello from one, this is two
