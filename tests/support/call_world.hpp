/// @file
/// Hosted tills in a simulated cluster, with the services that they call and with an operator.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "casty/simulation.hpp"
#include "support/call_model.hpp"
#include "support/till_program.hpp"

namespace support::call_model {

/// Carries out the steps of a scenario, and records their `history`. The cluster has three members
/// and one client.
class call_world {
 public:
  static constexpr unsigned members = 3;

  struct settings {
    std::uint32_t slots = 16;
    millis timeout = std::chrono::seconds(10);
    std::uint32_t shards = 6;
    bool has_database = false;  ///< otherwise the members keep copies on their disks
  };

  explicit call_world(const settings& chosen);

  /// The program of each node.
  void start(casty::simulation::node& node);
  void read_log(const casty::log_line& line);
  /// Waits until all tills run. The functions below need it.
  void open(casty::simulation::cluster& nodes);

  [[nodiscard]] casty::simulation::cluster& cluster() const { return *cluster_; }
  [[nodiscard]] const history& recorded() const { return history_; }
  [[nodiscard]] millis now() const;
  [[nodiscard]] millis between(millis least, millis most) const;
  [[nodiscard]] bool one_in(std::uint64_t count) const { return cluster_->below(count) == 0; }

  /// Sends the command that starts a call. It does not wait.
  void call(const call_plan& plan);
  /// Waits for the outcome, and records the number of commits. No other call may be open.
  void call_alone(const call_plan& plan);
  /// Lets time pass, and restarts the members that are down.
  void run_for(millis span);
  void stop(unsigned member);
  void kill(unsigned member);
  void begin_outage();
  void end_outage();
  /// Drops a random open call, if there is one.
  void drop_any();
  /// Waits for the end of all calls, drops those that cannot end, and reads the tills' events.
  void finish();

 private:
  attempt_record begin_attempt(std::size_t process, std::int64_t id);
  void perform(casty::simulation::node& node, std::size_t process, std::int64_t id,
               const casty::reply_to<std::int64_t>& to);
  void crash(unsigned member);
  void drop(std::size_t id);
  void read_events();
  [[nodiscard]] std::string item_of(std::size_t id) const;
  [[nodiscard]] std::uint64_t commits() const;

  settings settings_;
  history history_;
  casty::simulation::cluster* cluster_ = nullptr;
  std::deque<tills::outside> outsides_;              // by process
  std::array<std::size_t, members> processes_ = {};  // the last one of each member
  std::map<std::size_t, std::size_t> origins_;       // the process that has started each call
  std::size_t open_commands_ = 0;
};

}  // namespace support::call_model
