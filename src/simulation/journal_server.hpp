/// @file
/// The simulated database server that stores the journals which all nodes share.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "casty/persistence/journal.hpp"
#include "casty/simulation/cluster.hpp"
#include "simulation/world.hpp"

namespace casty::simulation {

/// A call takes two steps: it leaves its process, and it arrives at the server, which executes it
/// and replies. The calls of a process keep their order in both steps. A paused process sends
/// nothing. Calls that have left a process are executed even if the process ends.
///
/// @thread  The thread of the world.
class journal_server {
 public:
  explicit journal_server(world& world) noexcept : world_(world) {}
  journal_server(const journal_server&) = delete;
  journal_server& operator=(const journal_server&) = delete;

  /// Opens the journal with this name, for as long as the process lives.
  [[nodiscard]] journal open(std::string_view name, process_number process);
  /// The stored content of a journal, for tests. Null if no process has opened it.
  [[nodiscard]] const journal* find(std::string_view name) const {
    const auto found = journals_.find(name);
    return found == journals_.end() ? nullptr : &found->second;
  }
  void set(database_state to) noexcept { state_ = to; }
  /// Called when the process has ended. None of its calls gets a reply.
  void end_process(process_number process);

 private:
  class client;
  struct call;
  struct connection;

  void send(const std::shared_ptr<connection>& link, call request);
  void depart(const std::shared_ptr<connection>& link);
  void arrive(connection& link);
  [[nodiscard]] duration step_time();

  world& world_;
  database_state state_ = database_state::good;
  std::map<std::string, journal, std::less<>> journals_;
  std::map<process_number, std::shared_ptr<connection>> connections_;
};

}  // namespace casty::simulation
