/// @file
/// Decides whether a commit waits for the records of further primaries.
///
/// Under load, each primary sends a batch for each of its commits. A node that commits the first
/// batch at once syncs its file for each primary. If it waits for the others, one sync serves all,
/// and the nodes fall into step.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "casty/core/duration.hpp"
#include "cluster/state/member_id.hpp"

namespace casty::replication {

class commit_linger {
 public:
  static constexpr duration timeout = duration::milliseconds(1);

  /// The next commit has further changes with records of this member.
  void add(cluster::member_id source, std::size_t changes) noexcept {
    if (changes != 0) {
      const std::size_t place = source % changes_.size();
      changes_[place] += changes;
      sources_ |= std::uint64_t{1} << place;
      busy_ |= changes_[place] >= changes_min / 2 ? std::uint64_t{1} << place : 0;
    }
  }
  /// The next commit waits no longer.
  void expire() noexcept { has_expired_ = true; }

  [[nodiscard]] bool waits() const noexcept {
    const std::uint64_t missing = (earlier_[0] | earlier_[1]) & ~sources_;
    return sources_ != 0 && missing != 0 && !has_expired_ && load_ >= changes_min * window &&
           std::popcount(sources_) < sources_max;
  }

  void begin_commit(std::size_t changes) noexcept {
    earlier_[1] = std::exchange(earlier_[0], std::exchange(busy_, 0));
    sources_ = 0;
    changes_ = {};
    load_ += std::min(changes, 4 * changes_min) - (load_ / window);
    has_expired_ = false;
  }

 private:
  // With fewer changes in an average commit, the disk is not the limit: `bench/run replication`.
  static constexpr std::size_t changes_min = 8;
  static constexpr std::size_t window = 16;  // commits
  static constexpr int sources_max = 4;      // in a large cluster, some primary is always missing

  // Each member has a place in these three, which members may share.
  std::array<std::size_t, 64> changes_ = {};
  std::uint64_t sources_ = 0;
  std::uint64_t busy_ = 0;  // a primary with few changes may have no further ones for long
  std::array<std::uint64_t, 2> earlier_ = {};  // `busy_` of the last commits
  std::size_t load_ = 0;                       // a moving sum of the changes
  bool has_expired_ = false;
};

}  // namespace casty::replication
