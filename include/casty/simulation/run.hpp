/// @file
/// Runs a simulated cluster; the seed determines all random decisions.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "casty/simulation/cluster.hpp"

namespace casty::simulation {

/// Determines which actor of a node runs next.
enum class turns : std::uint8_t {
  drawn,        ///< the seed selects one of the other two
  uniform,      ///< a random actor
  adversarial,  ///< alternating periods: newest first with one message each, oldest first, random
};

struct options {
  std::uint64_t seed = 1;
  unsigned nodes = 3;
  /// Length of the time in which random faults occur.
  duration length = duration::seconds(60);
  fault_options faults = {};
  simulation::turns turns = simulation::turns::drawn;
  /// Options of each node. The simulation sets the addresses. TLS is not supported, and gives an
  /// error. By default logging is off, but if a seed is selected in the environment, warnings are
  /// logged. `required_quorum` does not delay the start. With any `data_dir`, each node keeps the
  /// agreed log on its simulated disk; no file is created. Nodes with `storage` form one cluster:
  /// without `seed_nodes` or a store for the agreed log, each gets the addresses of all members.
  cluster_options node = {};
  /// Runs each seed twice, and fails if the two runs differ. A difference means that a decision in
  /// the program does not depend on the seed.
  bool twice = false;
  /// So many of the `nodes`, the last ones, run a `cluster_client`: see `node::client`.
  unsigned clients = 0;
  /// Their options. Without `seed_nodes`, they get the addresses of the other nodes, and the name
  /// and `client_secret` of `node`. `start_timeout` does not delay the start.
  client_options client = {};
};

/// The results of one or more runs.
struct report {
  unsigned runs = 0;
  /// Number of different runs, determined by their traces.
  unsigned distinct = 0;
  duration simulated = {};
  std::uint64_t steps = 0;
  /// Hash of all steps of the last run. Equal runs have equal traces.
  std::uint64_t trace = 0;
  /// For each `sometimes` and `reached`: the number of runs in which it occurred.
  std::map<std::string, unsigned> reached = {};
  /// For each kind of fault: how often it began and had an effect.
  std::map<std::string, unsigned> faults = {};
};

namespace detail {

struct no_state {};

// The parts of a run, created for each run.
struct play {
  std::shared_ptr<void> state;
  std::function<void(node&)> program;
  std::function<void(cluster&)> scenario;
};

// Without `count`, runs one seed, even if the environment requests several.
[[nodiscard]] report perform(const options& options, std::optional<std::uint64_t> count,
                             const std::function<play()>& begin);

template <class State, class Program, class Scenario>
[[nodiscard]] std::function<play()> play_of(const Program& program, const Scenario& scenario) {
  return [&program, &scenario] {
    const auto state = std::make_shared<State>();
    if constexpr (std::is_same_v<State, no_state>) {
      return play{state, program, scenario};
    } else {
      return play{state, [&program, &shared = *state](node& node) { program(node, shared); },
                  [&scenario, &shared = *state](cluster& nodes) { scenario(nodes, shared); }};
    }
  };
}

}  // namespace detail

/// Runs a cluster whose nodes all run `program` when they start, and runs `scenario` on it. Time is
/// virtual, and everything runs in one thread.
///
///     program: (node&) -> void      spawns actors; returns before the node starts to run
///     scenario: (cluster&) -> void  registers checks, and lets time pass
///
/// If time with random faults remains after the scenario, the run continues until its end.
///
/// Two environment variables repeat a failed run: CASTY_SEED selects the seed. CASTY_FAULTS limits
/// the random faults to those with the given numbers, such as `3,8`, or to none.
///
/// A failed run is repeated once, to check that the failure depends only on the seed. Then it is
/// repeated up to 100 times with fewer faults. A smaller set of faults is accepted if the text of
/// the failure is the same. Captured variables keep their values between these runs: put everything
/// that the functions change into a `State`.
///
/// @throws  `casty::error` with bad_argument for invalid options and environment variables.
/// @throws  `testkit::unexpected` if a check fails, or if `program` or `scenario` throws. The text
///          names the smallest set of faults, and how to repeat the run. An exception that is not a
///          `std::exception`, such as that of REQUIRE in a test framework, is rethrown unchanged,
///          after the text was printed to stderr.
template <class Program, class Scenario>
  requires std::is_invocable_v<const Program&, node&> &&
           std::is_invocable_v<const Scenario&, cluster&>
report run(const options& options, const Program& program, const Scenario& scenario) {
  return detail::perform(options, std::nullopt,
                         detail::play_of<detail::no_state>(program, scenario));
}

/// Like `run` above, with a new `State` for each run, which outlives the actors.
///
///     program: (node&, State&) -> void
///     scenario: (cluster&, State&) -> void
template <class State, class Program, class Scenario>
  requires std::is_invocable_v<const Program&, node&, State&> &&
           std::is_invocable_v<const Scenario&, cluster&, State&>
report run(const options& options, const Program& program, const Scenario& scenario) {
  return detail::perform(options, std::nullopt, detail::play_of<State>(program, scenario));
}

/// Like `run`, for `count` consecutive seeds, beginning with the one in `options`. The environment
/// variable CASTY_SEEDS overrides `count`, and CASTY_SEED selects a single seed. After the largest
/// seed follows 0.
///
/// @throws  Like `run`. Also if a `sometimes` condition was not reached in any of several runs.
template <class Program, class Scenario>
  requires std::is_invocable_v<const Program&, node&> &&
           std::is_invocable_v<const Scenario&, cluster&>
report explore(std::uint64_t count, const options& options, const Program& program,
               const Scenario& scenario) {
  return detail::perform(options, count, detail::play_of<detail::no_state>(program, scenario));
}
template <class State, class Program, class Scenario>
  requires std::is_invocable_v<const Program&, node&, State&> &&
           std::is_invocable_v<const Scenario&, cluster&, State&>
report explore(std::uint64_t count, const options& options, const Program& program,
               const Scenario& scenario) {
  return detail::perform(options, count, detail::play_of<State>(program, scenario));
}

}  // namespace casty::simulation
