// Runs a cluster of three processes on this machine.
#pragma once

#include <array>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <functional>
#include <string>

#include <sys/wait.h>
#include <unistd.h>

#include "casty/cluster.hpp"

// `helper` is the process that runs the second function.
using main_role = std::function<void(casty::clustered_actor_system& node, pid_t helper)>;
using other_role = std::function<void(casty::clustered_actor_system& node)>;

// With `sqlite`, each node has a file in the current folder.
enum class Storage : std::uint8_t { memory, sqlite };

// Each run has its own address on the loopback.
inline int run_node(pid_t run, std::size_t number, const other_role& role, Storage storage) {
  const std::string file = "node-" + std::to_string(number) + ".db";
  const std::string host =
      "127.7." + std::to_string(run / 250 % 250) + "." + std::to_string((run % 250) + 1);
  try {
    casty::clustered_actor_system node(
        {.host = host,
         .port = static_cast<std::uint16_t>(25520 + number),
         .seed_nodes = {host + ":25520", host + ":25521", host + ":25522"},
         .required_quorum = 3,
         .log = casty::log_level::error,
         .storage = storage == Storage::sqlite ? "sqlite:" + file : "memory"});
    role(node);
    if (number != 0) {
      (void)node.run_until_signal();
    }
    return 0;
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}

// Returns the exit status of the program. The other processes end with the first one.
inline int run_three_processes(const main_role& first, const other_role& second,
                               const other_role& third, Storage storage = Storage::memory) {
  const pid_t run = getpid();
  std::array<pid_t, 2> others{};
  for (std::size_t each = 0; each < others.size(); ++each) {
    others.at(each) = fork();
    if (others.at(each) < 0) {
      std::perror("fork");
      return 1;
    }
    if (others.at(each) == 0) {
      _exit(run_node(run, each + 1, each == 0 ? second : third, storage));
    }
  }
  const int result = run_node(
      run, 0, [&](casty::clustered_actor_system& node) { first(node, others[0]); }, storage);
  for (const pid_t each : others) {
    kill(each, SIGKILL);
    waitpid(each, nullptr, 0);
  }
  return result;
}
