/// @file
/// The identity of a journal: a random number that it gets when a node first opens it as its
/// storage. A backup and a standby have the same one, and an export does not have it.
#pragma once

#include <cstdint>
#include <random>

namespace casty::detail {

/// What a place has before a node creates anything there.
struct found_journal {
  bool exists = false;
  bool has_data = false;
  std::uint64_t identity = 0;  // 0: it has none yet
};

/// Positive also as a signed number.
[[nodiscard]] inline std::uint64_t new_journal_identity() {
  std::random_device random;
  return std::uniform_int_distribution<std::uint64_t>(1, INT64_MAX)(random);
}

}  // namespace casty::detail
