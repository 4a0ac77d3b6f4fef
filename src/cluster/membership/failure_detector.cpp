#include "cluster/membership/failure_detector.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace casty::cluster {

namespace {

constexpr double nanoseconds_a_second = 1e9;

double seconds(duration time) noexcept {
  return static_cast<double>(time.count()) / nanoseconds_a_second;
}

}  // namespace

// φ(y) = -log10(1 / (1 + e^x)) with x = y (1.5976 + 0.070566 y²), so x = ln(10^φ - 1).
double deviations_until(double phi) noexcept {
  const double wanted = std::log(std::pow(10.0, phi) - 1);
  double low = -100;
  double high = 100;
  for (int step = 0; step < 60; ++step) {
    const double middle = (low + high) / 2;
    const double exponent = middle * (1.5976 + 0.070566 * middle * middle);
    (exponent < wanted ? low : high) = middle;
  }
  return high;
}

// The first two samples are 25 % below and above the estimate, as in Akka.
failure_detector::failure_detector(const cluster_timing& timing)
    : acceptable_pause_(timing.acceptable_pause),
      deviation_min_(seconds(timing.deviation_min)),
      deviations_(deviations_until(timing.phi_threshold)),
      samples_max_(std::max<std::size_t>(timing.samples_max, 2)) {
  const double estimate = seconds(timing.first_interval);
  intervals_ = {estimate * 0.75, estimate * 1.25};
  update();
}

void failure_detector::add_interval(duration interval) {
  if (intervals_.size() >= samples_max_) {
    intervals_.pop_front();
  }
  intervals_.push_back(seconds(interval));
  update();
}

void failure_detector::update() noexcept {
  const auto count = static_cast<double>(intervals_.size());
  const double mean = std::accumulate(intervals_.begin(), intervals_.end(), 0.0) / count;
  double squares = 0;
  for (const double each : intervals_) {
    squares += (each - mean) * (each - mean);
  }
  const double deviation = std::max(std::sqrt(squares / count), deviation_min_);
  const double silence = mean + deviations_ * deviation;
  silence_max_ = acceptable_pause_ +
                 duration::nanoseconds(static_cast<std::int64_t>(silence * nanoseconds_a_second));
}

}  // namespace casty::cluster
