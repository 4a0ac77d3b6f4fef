/// @file
/// The replies of an entity to `casty entity --send` and `casty dump --states`. Nodes exchange
/// them in `call_result::report`, so new fields come last.
#pragma once

#include <cstdint>
#include <string>

#include "casty/persistence/detail/stored_message.hpp"
#include "wire/fixed_name.hpp"

namespace casty::detail {

struct send_report {
  static constexpr fixed_name stored_name{"casty.report.send"};

  /// "done", "rejected" or "failed" by the handler, "refused" before it, or "unknown" if the
  /// message may have been applied.
  std::string outcome = {};
  std::string reason = {};     // for the operator
  std::string json = {};       // of the reply or the rejection; empty if there is none
  std::uint64_t sequence = 0;  // of the last record of the commit; 0: nothing was stored
};

struct state_report {
  static constexpr fixed_name stored_name{"casty.report.state"};

  std::uint64_t sequence = 0;  // 0: the entity is erased
  stored_message state = {};   // without a name if it is not serializable
};

/// Skips the fields that a later release has added.
///
/// @throws  `casty::error` with corrupt or schema_mismatch.
template <class Report>
[[nodiscard]] Report report_in(const call_result& reply) {
  bool has_skipped = false;
  return wire::decode_stored<Report>(reply.report.label(), reply.report.view(), &has_skipped);
}

}  // namespace casty::detail
