/// @file
/// Keeps a type out of the database of a running cluster, and out of an empty database while a
/// member has the type's data in another one (decision 130).
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "casty/actor.hpp"
#include "sharding/storage/claim_renewal.hpp"
#include "sharding/storage/journal_claims.hpp"
#include "sharding/storage/start_guard.hpp"

namespace casty::sharding {

/// A part of a `journal_keeper`. The arguments of a task must last until it ends.
class database_guard {
 public:
  database_guard(detail::cell* keeper, start_guard type, std::string address);

  /// Whether this node may become the first host of the type. Repeat the call until it may.
  [[nodiscard]] task<bool> may_host(const journal& store, std::span<const claim> claims);
  /// Another member has become the first host.
  void end_wait() noexcept { occupant_ = 0; }
  /// The key of the claim that another cluster renews; 0: none.
  [[nodiscard]] std::uint64_t occupant() const noexcept { return occupant_; }
  /// Does not wait for the database. Only one host of the cluster writes.
  void renew(event_journal& store) const;

  /// This node has stored the first claim that the type ever had in this database.
  void found_empty(std::uint64_t journal_id);
  /// Compares this node's database with that of the hosts.
  ///
  /// @param hosts_id  The id of their journal.
  [[nodiscard]] task<void> compare(const journal& store, std::span<const claim> claims,
                                   std::uint64_t hosts_id);
  /// Stops the running entities if a member disputes this node's journal. Call it regularly.
  void review_disputes(std::uint64_t journal_id);

  /// The reason why no entity may start; empty: none.
  [[nodiscard]] std::string refusal() const;

 private:
  [[nodiscard]] duration now() const noexcept;
  [[nodiscard]] claim_renewal own_renewal() const;
  void publish(cluster::database_record record);

  detail::cell* keeper_;
  start_guard type_;
  std::string address_;
  std::string entity_;  // of the claims

  renewal_watch watch_;
  std::uint64_t occupant_ = 0;

  cluster::database_record published_;
  duration disputable_until_;
  std::string disputer_;              // its address; empty: none
  std::uint64_t disputed_epoch_ = 0;  // no entity was admitted with a later one
};

}  // namespace casty::sharding
