/// @file
/// The replies of an entity to `casty entity --send` and `casty dump --states`. Nodes exchange
/// them in `call_result::reason`, so new fields come last.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "casty/persistence/detail/stored_message.hpp"

namespace casty::detail {

struct send_report {
  /// "done", "rejected" or "failed" by the handler, "refused" before it, or "unknown" if the
  /// message may have been applied.
  std::string outcome = {};
  std::string reason = {};     // for the operator
  std::string json = {};       // of the reply or the rejection; empty if there is none
  std::uint64_t sequence = 0;  // of the last record of the commit; 0: nothing was stored
};

struct state_report {
  std::uint64_t sequence = 0;  // 0: the entity is erased
  stored_message state = {};   // without a name if it is not serializable
};

/// @throws  `casty::error` with corrupt.
template <class Report>
[[nodiscard]] Report report_in(const call_result& reply) {
  return wire::detail::decode_with<Report>(std::as_bytes(std::span(reply.reason)),
                                           wire::missing_fields::defaulted,
                                           wire::detail::origin::storage);
}

}  // namespace casty::detail
