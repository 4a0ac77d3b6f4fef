/// @file
/// `walk_position`: how far the walk of one shard has come. No I/O.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "wire/fixed_name.hpp"

namespace casty::sharding {

/// The names of a shard form a ring, and each program walks one **lap** of it. A new program begins
/// where the last one has stopped, so frequent deployments cannot keep the walk from any entity.
///
/// Journals contain this struct, so new fields come last.
struct walk_position {
  static constexpr fixed_name stored_name{"casty.walk_position"};

  /// Begins a new lap at the present position, unless this program has begun one already.
  void continue_with(std::uint64_t next_program) {
    if (std::exchange(program, next_program) != next_program) {
      lap_end = passed;
      has_wrapped = false;
      is_finished = false;
      stale_snapshots = 0;
    }
  }
  /// Whether the next steps of the lap lead to this name.
  [[nodiscard]] bool is_ahead(const std::string& name) const noexcept {
    return !is_finished && (name > passed || passed.empty()) && (!has_wrapped || name <= lap_end);
  }
  /// The walk has visited all names from `passed` up to this one.
  void pass(const std::string& name) {
    if (has_wrapped && name >= lap_end) {
      finish();
    } else if (is_ahead(name)) {
      passed = name;
    }
  }
  /// The walk has visited all names above `passed`.
  void pass_last_name() {
    if (has_wrapped || lap_end.empty()) {
      finish();
    } else if (!is_finished) {
      passed.clear();
      has_wrapped = true;
    }
  }
  void finish() noexcept {
    passed.clear();
    lap_end.clear();
    has_wrapped = false;
    is_finished = true;
  }

  std::uint64_t program = 0;  // a hash of all that could change the result of the lap
  std::string passed = {};    // the last visited name; empty before the first one
  std::string lap_end = {};   // the last name of the lap; empty if that is the last of all
  bool has_wrapped = false;
  bool is_finished = false;
  std::uint64_t stale_snapshots = 0;  // that this lap could not confirm or correct
  std::int64_t last_turn_ns = 0;  // by the wall clock; the shard that has waited longest is next

  friend bool operator==(const walk_position&, const walk_position&) = default;
};

}  // namespace casty::sharding
