#include "cluster/membership/failure_detector.hpp"

#include <cmath>
#include <cstdlib>

#include <doctest/doctest.h>

namespace {

using namespace casty::cluster;
using casty::duration;

double seconds(duration time) { return static_cast<double>(time.count()) / 1e9; }

// φ after a number of standard deviations, as in Akka's PhiAccrualFailureDetector.
double phi(double deviations) {
  const double ratio = std::exp(-deviations * (1.5976 + 0.070566 * deviations * deviations));
  return -std::log10(ratio / (1 + ratio));
}

TEST_CASE("cluster/failure_detector: finds the deviations that belong to φ") {
  for (const double wanted : {1.0, 5.0, 8.0, 12.0}) {
    CHECK(phi(deviations_until(wanted)) == doctest::Approx(wanted));
  }
  CHECK(deviations_until(8) == doctest::Approx(5.23).epsilon(0.001));
}

TEST_CASE(
    "cluster/failure_detector: regular heartbeats allow 3.9 s of silence, 0.6 s with `fast`") {
  for (const auto& [timing, expected] :
       {std::pair(cluster_timing(), 3.923), std::pair(fast_timing(), 0.605)}) {
    failure_detector detector(timing);
    for (int beat = 0; beat < 200; ++beat) {
      detector.add_interval(timing.heartbeat);
    }
    CHECK(seconds(detector.silence_max()) == doctest::Approx(expected).epsilon(0.002));
  }
}

TEST_CASE("cluster/failure_detector: a new member may be silent for little longer") {
  const failure_detector detector{cluster_timing()};

  CHECK(seconds(detector.silence_max()) == doctest::Approx(4.05).epsilon(0.002));
}

TEST_CASE("cluster/failure_detector: irregular heartbeats allow a longer silence") {
  failure_detector detector{cluster_timing()};
  for (int beat = 0; beat < 200; ++beat) {
    detector.add_interval(duration::milliseconds(beat % 2 == 0 ? 100 : 900));
  }

  CHECK(seconds(detector.silence_max()) == doctest::Approx(2.9 + 0.5 + 5.23 * 0.4).epsilon(0.001));
}

}  // namespace
