/// @file
/// Random orders to hosted tills, with keys and calls to a flaky service, and their promises.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>

#include "casty/simulation.hpp"
#include "support/till_program.hpp"

namespace support::tills {

/// It outlives its clusters, and can follow an export and an import.
class audit {
 public:
  explicit audit(std::uint64_t seed = 1) : random_(seed) {}

  /// Hosts the tills, unless the node is a client. It also watches the first one.
  void start(casty::simulation::node& node, const casty::entity_options& options);
  /// Sends an order, or repeats an earlier key. It does not wait.
  void act(casty::clustered_actor_system& system);
  /// From now on, the service replies at once.
  void heal() noexcept { is_healed_ = true; }
  /// The cluster continues from a backup, which may lack acknowledged orders.
  void forget_replies();
  /// Call it when all stored work has ended.
  void check(casty::simulation::cluster& c);

  /// The promises that were broken, with an example of each.
  std::map<std::string, std::string> violations;
  std::map<std::string, std::int64_t> reached;
  /// The time of a simulation with right clocks. Without it, times are not checked.
  std::function<duration()> now;
  int percent_of_calls = 40;
  /// Tells an outcome for a second time, as a hand-off rarely does.
  std::function<void(const std::string& till, const casty::answered<Work>& outcome)> tell_again;

 private:
  struct request {
    std::string till;
    Order order;
    bool has_key = false;
    std::optional<Verdict> reply = {};
    duration handled_at = {};
    const casty::actor_system* handled_by = nullptr;
    std::set<std::string> keys = {};  // of the attempts of its call
    bool has_outcome = false;
  };

  [[nodiscard]] std::int64_t below(std::int64_t bound);
  void expect(bool holds, const std::string& promise, std::int64_t order);
  void send(casty::clustered_actor_system& system, request& sent);
  void attempt(casty::actor_system& system, const Work& call, const std::string& key,
               const casty::reply_to<std::int64_t>& to);
  void check_order(const request& sent, const std::map<std::string, Books>& books);

  std::mt19937_64 random_;
  outside world_;
  std::map<std::int64_t, request> requests_;
  std::map<unsigned, std::int64_t> watched_;  // by node
  std::int64_t last_id_ = 0;
  std::int64_t last_forgotten_ = 0;
  bool is_healed_ = false;
};

// Each draws the storage, the options and the faults. A broken promise is an exception.
casty::simulation::report run_calls(std::uint64_t seed);
casty::simulation::report run_keys(std::uint64_t seed);

}  // namespace support::tills
