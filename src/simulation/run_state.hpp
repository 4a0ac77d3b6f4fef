/// @file
/// The state of a simulated run: the world, its network and its nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/simulation/run.hpp"
#include "remote/node_platform.hpp"
#include "simulation/disk.hpp"
#include "simulation/disk_log.hpp"
#include "simulation/fabric.hpp"
#include "simulation/journal_server.hpp"
#include "simulation/node_scheduler.hpp"
#include "simulation/plan.hpp"
#include "simulation/store_server.hpp"
#include "simulation/transport.hpp"
#include "simulation/world.hpp"

namespace casty::simulation {

// The platform of a process in a simulated node.
class simulated_platform final : public casty::remote::node_platform {
 public:
  // Handles requests from programs on the node's machine.
  using local_requests = std::function<std::string(std::string_view request)>;

  simulated_platform(world& world, const node_scheduler& runs, simulated_transport& transport,
                     const std::string& address, std::uint64_t incarnation,
                     local_requests& requests, disk_log& log, store_connection* store = nullptr)
      : world_(world),
        runs_(runs),
        transport_(transport),
        address_(address),
        incarnation_(incarnation),
        requests_(requests),
        log_(log),
        store_(store) {}

  [[nodiscard]] net::transport& transport() noexcept override { return transport_; }
  [[nodiscard]] const std::string& listens_at() const noexcept override { return address_; }
  [[nodiscard]] std::uint64_t incarnation() const noexcept override { return incarnation_; }
  [[nodiscard]] consensus::log_volume* log_volume() noexcept override { return &log_; }
  [[nodiscard]] consensus::log_store* log_store() noexcept override { return store_; }
  void take_requests(const local_requests& reply) override { requests_ = reply; }
  void start() override {}
  void stop() noexcept override {}
  void wait_until(const std::function<bool()>& done, duration timeout) override {
    const duration end = world_.now() + timeout;
    while (!runs_.has_left() && !done() && world_.step(end)) {
    }
  }

 private:
  world& world_;
  const node_scheduler& runs_;
  simulated_transport& transport_;
  const std::string& address_;
  std::uint64_t incarnation_;
  local_requests& requests_;
  disk_log& log_;
  store_connection* store_;
};

class simulated_system final : public clustered_actor_system {
 public:
  simulated_system(const cluster_options& options, node_scheduler& runs,
                   std::unique_ptr<casty::remote::node_platform> node_side)
      : clustered_actor_system(options, platform{&runs.time(), &runs, &runs.random()},
                               std::move(node_side)) {}
  simulated_system(const client_options& options, node_scheduler& runs,
                   std::unique_ptr<casty::remote::node_platform> node_side,
                   std::in_place_t as_client)
      : clustered_actor_system(options, platform{&runs.time(), &runs, &runs.random()},
                               std::move(node_side), as_client) {}
  using clustered_actor_system::terminate_and_flush;
  [[nodiscard]] casty::detail::system_services& engine() const noexcept { return *inside(); }
};

// One process of a node. It is kept after its end, because a caller may still wait in it.
struct node_process {
  node_process(detail::run_state& run, node::run_state& machine);

  node_scheduler runs;
  simulated_transport net;
  disk_log log;
  store_connection store;
  std::uint64_t incarnation;
  simulated_platform::local_requests request;
  std::unique_ptr<simulated_system> system;
};

struct node::run_state {
  run_state(detail::run_state& shared, unsigned node_number);

  detail::run_state& run;
  unsigned number;
  std::string address;
  disk storage;
  std::vector<std::unique_ptr<node_process>> processes;  // the last one may be up
  bool is_up = false;
  bool is_paused = false;
  // Properties of the machine, which apply to each of its processes.
  std::int32_t drift = 0;
  std::uint32_t slowness = 1;
  duration wall_clock_error = {};
  database_state store_link = database_state::good;
  disk_image earlier_disk = {};        // for the next `restored_disk`
  std::optional<std::string> version;  // in place of that of the run
  actor_system::message_counts ended = {};

  [[nodiscard]] node_process& process() const { return *processes.back(); }
};

namespace detail {

struct run_state {
  run_state(const options& settings, std::uint64_t from_seed, std::vector<fault> planned_faults);
  run_state(const run_state&) = delete;
  run_state& operator=(const run_state&) = delete;
  ~run_state();

  [[nodiscard]] duration since_start() const noexcept { return clockwork.now() - begun_at; }
  /// Prints a line to stderr if the run is to be followed.
  void tell(const std::string& text) const;

  // Faults that tests inject, and faults of the plan.
  void begin(const fault& fault);
  /// Ends all faults of this kind at these nodes. False if there are none.
  bool mend(const fault& fault);
  /// Begins the fault at its time, unless `heal` is called before.
  void schedule(const fault& fault);
  void schedule_faults();
  void heal();

  /// Terminates the systems of dead processes. Not while a caller may still wait in one.
  void reap_stopped();
  void evaluate_checks();
  /// Fails the run with the exception that is being handled. An exception that is not a
  /// `std::exception`, such as those of test frameworks, is kept for the caller of the run.
  void fail_by(const std::string& thrower);
  /// Wakes all nodes, because the test may have sent messages to them.
  void wake_all();
  void throw_failure() const;

  // A fault in progress, with the state before and after it began.
  struct acting_fault {
    std::uint64_t number;
    fault injected;
    std::int64_t previous;
    std::int64_t made;
  };

  struct check {
    std::string name;
    std::function<bool()> holds;
  };

  const options& settings;
  std::uint64_t seed;
  world clockwork;
  fabric network;
  journal_server database;
  store_server log_store;
  testkit::seeded_random for_tests;
  duration begun_at;
  bool is_adversarial = false;
  unsigned heals = 0;  // faults that were scheduled before a heal do not begin
  std::vector<fault> plan;
  std::vector<acting_fault> acting;  // in the order in which they began
  std::uint64_t last_fault = 0;
  std::vector<std::unique_ptr<node>> nodes;
  std::function<void(node&)> program;
  std::vector<std::pair<node::run_state*, node_process*>> dead;
  std::vector<check> always;
  std::vector<check> sometimes;
  std::set<std::string> named;  // the names given to `sometimes`
  std::set<std::string> reached;
  unsigned begun[all_fault_kinds] = {};
  std::uint64_t last_run = 0;
  bool is_verbose = false;  // prints what happens to stderr

 private:
  // Ends a fault and restores the state before it, unless the state has changed since.
  void end(std::uint64_t number);
  [[nodiscard]] link& link_of(const fault& fault);
  [[nodiscard]] std::int64_t state_of(const fault& fault);
  void set_state(const fault& fault, std::int64_t to);
  void set_links(const fault& fault, bool begins);
};

}  // namespace detail

}  // namespace casty::simulation
