/// @file
/// Renewals: the heartbeats by which a running cluster keeps its claim of a database (decision
/// 130).
///
/// They only prevent a mistake. Claims and epochs fence former writers without them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "casty/core/duration.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

inline constexpr duration claim_renewal_interval = duration::seconds(1);

/// The snapshot of the entity whose events are the claims. New fields come last.
struct claim_renewal {
  static constexpr fixed_name stored_name{"casty.renewal"};

  std::uint64_t cluster_id = 0;
  std::string address = {};
  std::string machine = {};  // see `node_hosting`
  std::int64_t wall_time_ns = 0;
  /// "name_prefix=HEX;", which drop_type.sql finds without decoding the other fields.
  std::string prefix_note = {};

  friend bool operator==(const claim_renewal&, const claim_renewal&) = default;
};

/// Decides from successive reads of a renewal whether its cluster still runs.
class renewal_watch {
 public:
  enum class verdict : std::uint8_t { ended, unknown, running };

  /// @param found  Empty if there is none, or if it could not be read.
  /// @param own    The renewal that this node would write now.
  /// @param now    Of the monotonic clock.
  [[nodiscard]] verdict observe(const std::optional<claim_renewal>& found, const claim_renewal& own,
                                duration now);
  /// The address in the last renewal.
  [[nodiscard]] const std::string& address() const noexcept { return last_.address; }

 private:
  claim_renewal last_;
  bool has_changed_ = false;
  duration observed_at_;
  duration remaining_;  // until an unchanged renewal has ended
};

}  // namespace casty::sharding
