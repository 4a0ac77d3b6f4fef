/// @file
/// Lets the seed of a scenario choose between the hosted form of entities and the older one.
#pragma once

#include <cstdint>

#include "casty/sharding/hosting.hpp"
#include "casty/simulation.hpp"
#include "runtime/state/worker.hpp"

namespace support {

/// True for 5 of 11 seeds. Scenarios derive other settings from smaller divisors of the seed, so
/// each of those meets both forms.
[[nodiscard]] constexpr bool is_hosted_seed(std::uint64_t seed) noexcept {
  return seed % 11 % 3 == 0 || seed % 11 == 5;
}

/// A search over many seeds then fails unless it has run both forms.
inline void expect_both_forms(casty::simulation::cluster& c, bool is_hosted) {
  c.sometimes("the entities are hosted", [is_hosted] { return is_hosted; });
  c.sometimes("the entities are not hosted", [is_hosted] { return !is_hosted; });
}

/// True for 3 of the 5 hosted seeds among 11. Their types refuse and skip asks, as by default. With
/// the other seeds, each request outlasts a pause, and so meets more faults.
[[nodiscard]] constexpr bool keeps_admission(std::uint64_t seed) noexcept {
  return seed % 11 == 3 || seed % 11 == 5 || seed % 11 == 9;
}

/// The same storage and placement for `host`.
[[nodiscard]] inline casty::entity_options hosted_like(const casty::sharding_options& older,
                                                       bool has_admission) {
  casty::entity_options hosted{.name_prefix = older.name_prefix,
                               .num_shards = older.num_shards,
                               .journal = older.journal,
                               .replication = older.replication,
                               .mailbox = older.mailbox,
                               .passivate_after = older.passivate_after};
  if (!has_admission) {
    hosted.skips_late = false;
    hosted.wait_max = casty::duration();
  }
  return hosted;
}

/// Like `casty::passivate`, for a hosted handler. Scenarios need it to force a recovery.
template <class Protocol>
void passivate_running_entity() {
  namespace detail = casty::detail;
  detail::passivate_entity(detail::self_of(detail::worker::current()->running),
                           detail::identity_of<Protocol>());
}

}  // namespace support
