/// @file
/// Samples of the times at which a shard has assigned positions. They give the age of an element,
/// which has no stored time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "casty/core/duration.hpp"

namespace casty::ddata {

class position_times {
 public:
  /// `thin_out` leaves fewer than 900 samples, even if they span the range of `duration`.
  static constexpr std::size_t samples_max = 1024;

  /// All positions up to `last_position` exist now.
  void note(std::uint64_t last_position, duration now) {
    if (samples_.empty() || last_position > samples_.back().position) {
      if (samples_.size() == samples_max) {
        thin_out(now);
      }
      samples_.push_back({last_position, now});
    }
  }

  /// A lower bound, which lacks at most a sixteenth of itself, or 10 ms.
  [[nodiscard]] duration age_of(std::uint64_t position, duration now) const {
    const auto found = std::ranges::lower_bound(samples_, position, {}, &sample::position);
    return found == samples_.end() ? duration() : now - found->time;
  }
  [[nodiscard]] std::size_t size() const noexcept { return samples_.size(); }

 private:
  struct sample {
    std::uint64_t position;
    duration time;
  };

  // The positions of a dropped sample get the time of the next sample.
  void thin_out(duration now) {
    std::size_t kept = 0;
    for (std::size_t at = 1; at + 1 < samples_.size(); ++at) {
      const duration next = samples_[at + 1].time;
      const duration tolerance =
          std::max(duration::nanoseconds((now - next).count() / 16), duration::milliseconds(10));
      if (next - samples_[kept].time > tolerance) {
        samples_[++kept] = samples_[at];
      }
    }
    samples_[++kept] = samples_.back();
    samples_.resize(kept + 1);
  }

  std::vector<sample> samples_;
};

}  // namespace casty::ddata
