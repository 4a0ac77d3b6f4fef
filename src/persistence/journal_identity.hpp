/// @file
/// The identity of a journal: a random number that it gets when a node first opens it as its
/// storage. A backup and a standby have the same one, and an export does not have it.
#pragma once

#include <cstdint>
#include <random>

namespace casty::detail {

/// The journal that a node finds in its storage, before it creates anything there.
struct found_journal {
  bool exists = false;
  bool has_data = false;
  std::uint64_t identity = 0;  // 0: it has none yet
};

/// A random identity, which is positive also as a signed number.
[[nodiscard]] inline std::uint64_t new_journal_identity() {
  std::random_device random;
  return std::uniform_int_distribution<std::uint64_t>(1, INT64_MAX)(random);
}

}  // namespace casty::detail
