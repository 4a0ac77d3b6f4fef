/// @file
/// The rules by which a primary chooses the stores for its copies, and its next in-sync set.
#pragma once

#include <cstddef>
#include <vector>

#include "replication/store_choice.hpp"

namespace casty::replication {

struct set_facts {
  store_id self = 0;
  std::size_t copies_wanted = 1;
  std::size_t copies_min = 1;
  store_ranks ranks = {};
  std::vector<store_id> in_sync = {};  // as agreed, the fastest first
  /// The primary's own store, and the others that have all confirmed records and keep up.
  std::vector<store_id> current = {};
  std::vector<store_id> silent = {};
  std::vector<store_id> absent = {};
  std::vector<store_id> slow = {};  // they stay in the set only for its minimum
};

struct set_plan {
  std::vector<store_id> targets = {};  // the stores that should have a copy now
  std::vector<store_id> in_sync = {};  // in ascending order
  bool has_all_targets = false;
};

[[nodiscard]] set_plan plan_set(const set_facts& facts);

}  // namespace casty::replication
