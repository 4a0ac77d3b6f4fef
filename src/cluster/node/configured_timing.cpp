#include "cluster/node/configured_timing.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>

#include "cluster/membership/failure_detector.hpp"

namespace casty::cluster {

namespace {

// Members refuse a cluster state beyond these limits: see `is_valid`. The times leave room for the
// timeouts that follow from them.
constexpr double configured_ms_max = 600'000;
constexpr double threshold_max = 100;
constexpr double sample_size_max = 10'000;
constexpr double member_lease_seconds_max = 300;
constexpr double interval_seconds_min = 0.01;
constexpr std::string_view beyond_range = "it is outside the range that a cluster supports";

double in_ms(std::chrono::milliseconds time) noexcept { return static_cast<double>(time.count()); }

std::chrono::milliseconds from_ms(double count) noexcept {
  return std::chrono::milliseconds(std::llround(count));
}

// The keys of the file, where a key with the default of the file's profile has that of `profile`.
cluster_settings with_profile(cluster_settings file, cluster_profile profile) {
  const cluster_settings from = cluster_defaults(file.profile);
  const cluster_settings to = cluster_defaults(profile);
  if (file.heartbeat == from.heartbeat) {
    file.heartbeat = to.heartbeat;
  }
  for (const auto key : {&failure_detector_settings::min_std_deviation_ms,
                         &failure_detector_settings::acceptable_heartbeat_pause_ms,
                         &failure_detector_settings::first_heartbeat_estimate_ms}) {
    if (file.failure_detector.*key == from.failure_detector.*key) {
      file.failure_detector.*key = to.failure_detector.*key;
    }
  }
  return file;
}

// The silence after which a member with regular heartbeats is reported, without the pause.
double regular_silence_ms(const cluster_timing& timing) noexcept {
  return in_ms(timing.heartbeat) +
         deviations_until(timing.phi_threshold) * in_ms(timing.deviation_min);
}

// A member that is silent for this time still has its lease, whenever the silence begins.
double bridged_silence_ms(const cluster_timing& timing) noexcept {
  return in_ms(timing.member_lease - timing.member_lease_margin) -
         (static_cast<double>(renewal_interval(timing).count()) / 1e6);
}

// Clamps the value of a key, and notes a correction in `made`.
double clamp_key(configured_timing& made, std::string_view key, double value, double least,
                 double most, std::string_view reason_of_least = beyond_range) {
  const double used = std::clamp(value, least, most);
  if (used != value) {
    made.corrections.push_back({key, value, used, value < least ? reason_of_least : beyond_range});
  }
  return used;
}

void set_detector(configured_timing& made, const failure_detector_settings& keys, bool has_store) {
  cluster_timing& timing = made.timing;
  timing.phi_threshold =
      clamp_key(made, "cluster.failure_detector.threshold", keys.threshold, 1, threshold_max,
                "members with regular heartbeats would count as unreachable");
  timing.samples_max = static_cast<std::uint32_t>(clamp_key(
      made, "cluster.failure_detector.max_sample_size", keys.max_sample_size, 2, sample_size_max));
  timing.deviation_min = from_ms(clamp_key(made, "cluster.failure_detector.min_std_deviation_ms",
                                           keys.min_std_deviation_ms, 1, configured_ms_max / 10));
  // The default follows a longer interval of heartbeats without a warning.
  const double heartbeat = in_ms(timing.heartbeat);
  const double estimate = keys.first_heartbeat_estimate_ms;
  timing.first_interval = from_ms(
      clamp_key(made, "cluster.failure_detector.first_heartbeat_estimate_ms",
                estimate == in_ms(timing.first_interval) ? std::max(estimate, heartbeat) : estimate,
                heartbeat, configured_ms_max, "heartbeats are not sent that often"));
  const double pause_min = std::ceil(bridged_silence_ms(timing) - regular_silence_ms(timing));
  // With a store, the default follows the member lease without a warning.
  const double pause = keys.acceptable_heartbeat_pause_ms;
  const bool follows = has_store && pause == in_ms(timing.acceptable_pause);
  timing.acceptable_pause = from_ms(clamp_key(
      made, "cluster.failure_detector.acceptable_heartbeat_pause_ms",
      follows ? std::max(pause, pause_min) : pause, std::max(pause_min, 1.0), configured_ms_max,
      "a member would count as unreachable while its lease is still valid"));
}

}  // namespace

configured_timing timing_of(const cluster_settings& file, cluster_profile profile,
                            const agreed_log_settings& log) {
  const cluster_settings keys = with_profile(file, profile);
  const cluster_timing usual = profile == cluster_profile::fast ? fast_timing() : cluster_timing();
  configured_timing made{.timing = usual};
  cluster_timing& timing = made.timing;

  const bool has_store = log.engine != agreed_log_engine::raft;
  if (has_store) {
    // Longer than with Raft, so that it outlasts most elections of etcd and then one of casty.
    const double usual_seconds = profile == cluster_profile::fast ? 1.2 : 4;
    timing.member_lease = from_ms(
        1000 * clamp_key(made, "cluster.log.member_lease_seconds",
                         log.member_lease_seconds == 0 ? usual_seconds : log.member_lease_seconds,
                         in_ms(usual.member_lease) / 1000, member_lease_seconds_max,
                         "a lease must outlast the election of a leader"));
  }
  made.gossip.fanout = keys.gossip.fanout;
  made.gossip.interval = from_ms(1000 * clamp_key(made, "cluster.gossip.interval_seconds",
                                                  keys.gossip.interval_seconds,
                                                  interval_seconds_min, configured_ms_max / 1000));
  timing.heartbeat = from_ms(1000 * clamp_key(made, "cluster.heartbeat.interval_seconds",
                                              keys.heartbeat.interval_seconds, interval_seconds_min,
                                              in_ms(timing.member_lease) / 1000));
  set_detector(made, keys.failure_detector, has_store);

  // The leader must not give up a member sooner than its watchers do.
  const auto silence_ms = [](const cluster_timing& each) {
    return regular_silence_ms(each) + in_ms(each.acceptable_pause);
  };
  timing.renewal_timeout += from_ms(std::max(silence_ms(timing) - silence_ms(usual), 0.0));
  return made;
}

}  // namespace casty::cluster
