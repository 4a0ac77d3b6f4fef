/// @file
/// Claims: the ranges of epochs that clusters have reserved in a journal (decision 62).
///
/// The claims of a type are the events of one entity in the journal, so `persist` decides each
/// race. A new claim lies above all earlier ones. So the journal admits the cluster that came last.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "casty/persistence/journal.hpp"
#include "cluster/services/node_journals.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

struct claim {
  static constexpr fixed_name stored_name{"casty.claim"};

  std::uint64_t cluster_id = 0;
  std::uint64_t origin = 0;  // see `cluster::claimant`
  std::uint64_t take_overs = 0;
  std::uint64_t floor = 0;       // the lowest epoch of the range
  std::uint64_t ceiling = 0;     // the first epoch above it
  std::uint64_t journal_id = 0;  // random, and the same in all claims of a cluster in one journal

  friend bool operator==(const claim&, const claim&) = default;
};

[[nodiscard]] std::string claims_entity(std::string_view system, std::string_view type);
[[nodiscard]] stored_value stored_claim(const claim& stored);
/// @throws  `casty::error` with corrupt or schema_mismatch.
[[nodiscard]] claim claim_in(const stored_value& stored);
/// Identifies a claim in gossip records.
[[nodiscard]] std::uint64_t key_of(const claim& identified) noexcept;

/// The newest claim of a cluster; null if it has none.
[[nodiscard]] const claim* claim_of(std::span<const claim> claims, std::uint64_t cluster_id);
/// The claims that have replaced a cluster. Empty if the cluster may append a claim.
[[nodiscard]] std::span<const claim> successors_of(std::span<const claim> claims,
                                                   const cluster::claimant& self);

/// The owner of a shard wants to write.
struct claim_request {
  cluster::claimant self = {};
  std::uint64_t epoch = 0;
  bool is_refused = false;   // `admit` has refused this epoch
  bool may_replace = false;  // the successors have given way, or an operator has overruled them
  std::uint64_t new_journal_id = 0;
};

struct claim_step {
  enum class action : std::uint8_t {
    admit,
    raise,   // the epochs of the cluster to `floor`, then ask again
    wait,    // for the gossip about a pinned file; only the keeper chooses this step
    append,  // with a valid member lease, directly after loading the claims; then ask again
    refuse,
  };

  action next = action::admit;
  std::uint64_t floor = 0;  // for `admit` and `raise`
  claim appended = {};
};

[[nodiscard]] claim_step next_step(std::span<const claim> claims, const claim_request& request);

}  // namespace casty::sharding
