#include "cluster/node/configured_timing.hpp"

#include <chrono>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace {

namespace simulation = casty::simulation;
using casty::cluster_profile;
using casty::duration;
using casty::cluster::configured_timing;
using std::chrono::milliseconds;

configured_timing timing_in(const std::string& file) {
  const casty::cluster_settings settings = casty::parse_config(file).cluster;
  return casty::cluster::timing_of(settings, settings.profile);
}

std::string detector(const std::string& keys) { return "[cluster.failure_detector]\n" + keys; }

// Runs the scenario 5 s after the start of nodes with this file.
template <class Scenario>
simulation::report with_file(const std::string& file, unsigned nodes, const Scenario& scenario) {
  simulation::options options = support::three_founders(1, nodes);
  options.length = duration::seconds(5);
  options.node.config = casty::parse_config(file);
  return simulation::run(
      options, [](simulation::node& /*node*/) {},
      [&](simulation::cluster& c) {
        c.run_for(duration::seconds(5));
        c.check("one cluster", support::is_whole(c));
        scenario(c);
      });
}

// The time from a loss of power until the member is unreachable.
std::int64_t detection_ms(const std::string& file) {
  duration taken;
  (void)with_file(file, 3, [&](simulation::cluster& c) {
    const duration begin = c.now();
    c[2].cut_power();
    c.eventually(
        "unreachable", [&] { return !c[0].system().members().back().is_reachable; },
        duration::seconds(60));
    taken = c.now() - begin;
  });
  return taken.count() / 1'000'000;
}

std::uint64_t steps_with(const std::string& file) {
  return with_file(file, 5, [](simulation::cluster& /*c*/) {}).steps;
}

TEST_CASE("cluster/configured_timing: the defaults of the keys are the times of the profiles") {
  const configured_timing standard = timing_in("");
  const configured_timing fast = timing_in("[cluster]\nprofile = 'fast'");

  CHECK(standard.timing == casty::cluster::cluster_timing());
  CHECK(standard.corrections.empty());
  CHECK(fast.timing == casty::cluster::fast_timing());
  CHECK(fast.corrections.empty());
  CHECK(casty::cluster::timing_of({}, cluster_profile::fast).timing == fast.timing);
}

TEST_CASE("cluster/configured_timing: a pause of 0 is raised to the silence that a lease bridges") {
  const configured_timing made = timing_in(detector("acceptable_heartbeat_pause_ms = 0.0"));

  REQUIRE(made.corrections.size() == 1);
  CHECK(made.corrections[0].key == "cluster.failure_detector.acceptable_heartbeat_pause_ms");
  CHECK(made.timing.acceptable_pause == milliseconds(1028));
  CHECK(timing_in(detector("acceptable_heartbeat_pause_ms = 1028")).corrections.empty());
}

TEST_CASE("cluster/configured_timing: the limits of all keys give a timing that members accept") {
  const configured_timing least =
      timing_in(detector("threshold = 0.1\nmax_sample_size = 1\nmin_std_deviation_ms = 0.001\n"
                         "acceptable_heartbeat_pause_ms = 0\nfirst_heartbeat_estimate_ms = 0.001\n"
                         "[cluster.heartbeat]\ninterval_seconds = 1e-6\n"
                         "[cluster.gossip]\ninterval_seconds = 1e-6"));
  const configured_timing most =
      timing_in(detector("threshold = 1000\nmax_sample_size = 1000000\nmin_std_deviation_ms = 1e9\n"
                         "acceptable_heartbeat_pause_ms = 1e9\nfirst_heartbeat_estimate_ms = 1e9\n"
                         "[cluster.heartbeat]\ninterval_seconds = 1e9\n"
                         "[cluster.gossip]\ninterval_seconds = 1e9"));

  CHECK(is_valid(least.timing));
  CHECK(least.corrections.size() == 7);
  CHECK(is_valid(most.timing));
  CHECK(most.corrections.size() == 7);
}

TEST_CASE("cluster/configured_timing: each key of the detector changes the time of a detection") {
  const std::int64_t usual = detection_ms("");
  const std::string estimate = "first_heartbeat_estimate_ms = 5000\n";

  CHECK(detection_ms(detector("acceptable_heartbeat_pause_ms = 0")) < usual - 1500);
  CHECK(detection_ms(detector("acceptable_heartbeat_pause_ms = 20000")) > 20'000);
  CHECK(detection_ms(detector("min_std_deviation_ms = 500")) > usual + 1500);
  CHECK(detection_ms(detector("threshold = 100")) > usual + 500);
  CHECK(detection_ms(detector(estimate)) > usual + 3000);
  CHECK(detection_ms(detector(estimate + "max_sample_size = 4")) < usual + 500);
}

TEST_CASE("cluster/configured_timing: the intervals and the fanout change the traffic") {
  const std::uint64_t usual = steps_with("");
  const std::string gossip = "[cluster.gossip]\ninterval_seconds = 0.02\n";
  const std::uint64_t with_gossip = steps_with(gossip);

  CHECK(steps_with("[cluster.heartbeat]\ninterval_seconds = 0.02") > 2 * usual);
  CHECK(with_gossip > 2 * usual);
  CHECK(steps_with(gossip + "fanout = 1") < with_gossip * 3 / 4);
}

TEST_CASE("cluster/configured_timing: a cluster with the rarest heartbeats keeps its members") {
  (void)with_file(
      "[cluster.heartbeat]\ninterval_seconds = 3\n" + detector("acceptable_heartbeat_pause_ms = 0"),
      4, [](simulation::cluster& c) {
        c.always("one cluster", [&] { return support::is_whole(c); });
        c.run_for(duration::seconds(20));
        CHECK(support::is_whole(c));
      });
}

}  // namespace
