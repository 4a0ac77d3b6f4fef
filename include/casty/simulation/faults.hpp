/// @file
/// The faults that can occur in a simulated cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "casty/core/duration.hpp"

namespace casty::simulation {

enum class fault_kind : std::uint8_t {
  partition,     ///< no traffic between some nodes and all others
  one_way_cut,   ///< no traffic in one direction
  hold,          ///< traffic in one direction arrives later, all at once
  delay,         ///< traffic in one direction is delayed
  reset,         ///< connections between two nodes break
  half_open,     ///< connections lose all data, without an error
  slow_link,     ///< low bandwidth in one direction
  pause,         ///< a process stops for a while, without noticing
  kill,          ///< a process ends immediately; another one is started
  power_cut,     ///< like kill, with the machine: peers get no notice
  lost_disk,     ///< a process is killed, and its disk is erased
  slow_disk,     ///< disk operations take a hundred times as long
  failing_disk,  ///< writes fail, but the data may be on the disk
  full_disk,     ///< writes fail
  drift,         ///< a clock runs too fast or too slow; random faults: by up to 1 %

  // A machine that is wrong. Random faults of these kinds all hit the same node of a run.

  damaged_copy,     ///< one copy of a replicated shard cannot be read any more
  unreadable_disk,  ///< reads of journals fail, but no data changes
  wrong_clock,      ///< a wall clock is ahead or behind; random faults: by 1 min to 1 year
  restored_disk,    ///< a process is killed, and its disk returns to an earlier moment
};
/// The number of kinds in `fault_options::all`. The kinds of a wrong machine follow them.
inline constexpr unsigned fault_kinds = 15;

[[nodiscard]] const char* to_string(fault_kind kind) noexcept;

/// A fault, with its time and place.
struct fault {
  fault_kind kind = fault_kind::reset;
  duration at = {};     ///< since the start of the run; 0: now
  duration lasts = {};  ///< then it ends, or the node restarts; 0: until `mend`
  /// One side of a partition; the two ends of a link, from and to; or the affected node.
  std::vector<unsigned> nodes = {};
  /// For a delay: nanoseconds, above 0. For a slow link: bytes per second, above 0. For a drift:
  /// parts per million, not 0, from `-drift_ppm_max` to `drift_ppm_max`. For a wrong clock: seconds
  /// ahead, not 0, up to 50 years. For a restored disk: the age of its content in nanoseconds,
  /// from above 0 to `at`. Not used by other faults.
  std::int64_t amount = 0;
};

/// Maximum drift of a clock, in parts per million: 10 %.
inline constexpr std::int32_t drift_ppm_max = 100'000;

/// Describes a fault: "3.21 s: node2 is killed, for 1.5 s".
[[nodiscard]] std::string to_string(const fault& fault);

/// Random faults. The seed of a run selects a mix of the allowed kinds: each with a probability of
/// one half, and at least one.
///
/// A run throws `casty::error` with bad_argument if a value is out of range.
///
/// @source  Groce et al. 2012, "Swarm testing".
struct fault_options {
  std::vector<fault_kind> kinds = {};
  /// Fraction of packets that are lost, and sent again by TCP: from 0 to below 1.
  double packet_loss = 0;
  /// Mean time between two faults; at least one millisecond.
  duration every = duration::seconds(1);
  /// Maximum duration of a fault; not negative.
  duration longest = duration::seconds(3);
  /// Nodes that are neither killed nor paused.
  std::vector<unsigned> spared = {};

  /// All kinds of faults but those of a wrong machine, and the loss of one packet in a thousand.
  [[nodiscard]] static fault_options all();
  /// All kinds of network faults, and the loss of one packet in a thousand.
  [[nodiscard]] static fault_options of_network();
  /// The four kinds of a wrong machine.
  [[nodiscard]] static fault_options of_wrong_machine();
};

}  // namespace casty::simulation
