/// @file
/// `simulation::cluster`: controls a simulated cluster in a test.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "casty/simulation/faults.hpp"
#include "casty/simulation/node.hpp"
#include "casty/testkit/unexpected.hpp"  // IWYU pragma: export

namespace casty::simulation {

/// The state of the database behind `node::shared_journal`, or of the store of the agreed log.
enum class database_state : std::uint8_t {
  good,
  slow,  ///< calls take a hundred times as long
  down,  ///< calls fail with unavailable; a call that was sent before may have been executed
};

class memory_store;

/// A backup of the store of the agreed log. The default is an empty store.
class log_store_image {
 private:
  friend class cluster;

  std::shared_ptr<const memory_store> content_;
};

/// All nodes of a simulation, the network between them, and the virtual time. Nothing runs unless
/// the test lets time pass, either through this class or in `get` of a future.
///
/// A failure is printed to stderr immediately. The simulation continues until the scenario lets
/// time pass or checks something through this class, or ends. Then the failure throws
/// `testkit::unexpected`. A wait for a future is not interrupted.
///
/// @thread  The thread of the run.
class cluster {
 public:
  explicit cluster(detail::run_state& run) noexcept : parts_(run) {}
  cluster(const cluster&) = delete;
  cluster& operator=(const cluster&) = delete;

  [[nodiscard]] unsigned size() const noexcept;
  /// @throws  `std::out_of_range`.
  [[nodiscard]] node& operator[](unsigned number) const;
  [[nodiscard]] std::uint64_t seed() const noexcept;
  /// Time since the start of the run.
  [[nodiscard]] duration now() const noexcept;
  /// A random number below `bound`, derived from the seed. For random decisions of the test.
  /// `bound` is not 0.
  [[nodiscard]] std::uint64_t below(std::uint64_t bound) const noexcept;

  /// Decides whether the message with this key has a bug, for one in `one_in` keys. The result
  /// depends only on the seed and the key. So the bug recurs with each attempt, on each node.
  [[nodiscard]] bool has_bug(std::string_view key, std::uint64_t one_in) const noexcept;

  /// Calls `request` at random times, `per_second` on average, from now on for `lasts`. Like real
  /// users, this load does not wait for replies. The call returns at once. `request` must not wait.
  ///
  /// @throws  `casty::error` with bad_argument unless `per_second` is positive.
  void offer_load(double per_second, duration lasts, std::function<void()> request);

  /// Lets time pass.
  ///
  /// @throws  `testkit::unexpected` if anything has failed meanwhile. Also applies to the next two
  ///          functions.
  void run_for(duration span);
  /// Returns false if the condition did not hold within `timeout`.
  bool run_until(const std::function<bool()>& holds, duration timeout);
  /// Runs until the end of the time with random faults, and then heals all remaining faults.
  void run();

  /// Injects a fault, now or at its time `at`, for the duration `lasts`. A duration of 0 means
  /// until `mend` or `heal`. Faults that break connections have no duration: nodes open new
  /// connections when they need them.
  ///
  /// @throws  `casty::error` with bad_argument if the fault would have no effect or another one:
  ///          unknown nodes, a link from a node to itself, a time in the past. Also applies to the
  ///          functions below.
  void inject(const fault& fault);
  /// Blocks all traffic between these nodes and all others, in both directions.
  void partition(std::vector<unsigned> side);
  void cut(unsigned left, unsigned right);
  void cut_one_way(unsigned from, unsigned to);
  /// Delays all traffic in this direction until `release`.
  void hold(unsigned from, unsigned to);
  /// Ends a `hold`, like `mend`.
  bool release(unsigned from, unsigned to);
  void reset(unsigned left, unsigned right);
  void leave_half_open(unsigned left, unsigned right);
  /// Ends the faults of this kind at these nodes, whether injected or random, and undoes their
  /// effects. Changes through functions of `node` remain. Returns false if there was no such fault.
  ///
  /// @throws  `casty::error` with bad_argument for unknown nodes, and for faults without a
  ///          duration.
  bool mend(const fault& fault);
  /// Changes the database of all shared journals, until the next call or `heal`.
  void set_database(database_state to);
  /// Changes the store of the agreed log, until the next call or `heal`. Nodes use this simulated
  /// store if `cluster_options::agreed_log` names the engine `postgres` or `etcd`.
  void set_log_store(database_state to);
  /// The same for the requests of one node.
  ///
  /// @throws  `std::out_of_range`.
  void set_log_store(unsigned number, database_state to);
  [[nodiscard]] log_store_image save_log_store() const;
  /// Restarts the store with an earlier content, as after a failover to a standby that lags.
  void restore_log_store(const log_store_image& image);
  /// Ends all faults: repairs the network, disks, clocks and the database, resumes paused nodes,
  /// and starts nodes that are down. Also ends the time with random faults for this run, so that no
  /// more will occur.
  void heal();

  /// Checks `holds` after each step from now on, and fails if it returns false. The function must
  /// not wait.
  void always(std::string_view name, std::function<bool()> holds);
  /// Checks `holds` after each step, and records in `report::reached` whether it has ever returned
  /// true. A condition that is never reached in any run was not tested. The function must not wait.
  void sometimes(std::string_view name, std::function<bool()> holds);
  /// Records that the named point was reached.
  void reached(std::string_view name);
  /// Runs until the condition holds.
  ///
  /// @throws  `testkit::unexpected` if it does not hold within `timeout`.
  void eventually(std::string_view name, const std::function<bool()>& holds, duration timeout);
  /// Fails if `holds` is false. The search for fewer faults identifies a failure by its name.
  /// Therefore the name must be the same in each run, without numbers that vary.
  ///
  /// @throws  `testkit::unexpected`.
  void check(std::string_view name, bool holds);

 private:
  detail::run_state& parts_;
};

}  // namespace casty::simulation
