/// @file
/// `failure_facts`: the properties of a failed ask by which casty's own code decides.
#pragma once

#include <cstdint>

namespace casty::detail {

/// Nodes exchange these numbers, so new causes come last.
enum class failure_cause : std::uint8_t {
  none,
  crashes_owner,  ///< casty has given up the request, because it seems to crash nodes
  key_limit,      ///< the entity cannot store another idempotency key
  /// The entity refuses the number of the request, which an earlier cluster may have used. This
  /// attempt was not applied, but an earlier one may have been.
  stale_attempt,
  stale_request,  ///< likewise, but no attempt with this number was applied
  /// The program has chosen the code, so casty draws no conclusion from it, and does not retry.
  given,
  long_replay,  ///< the entity waits for its turn to replay, and has not taken this attempt
  /// The entity has not taken this attempt, because it may have lost an earlier one of that node.
  out_of_order,
};

/// The code of an error does not have these facts, because programs test for the present codes. For
/// example, `mailbox_full` also ends an ask whose handler has passed its `reply_to` on.
struct failure_facts {
  failure_cause cause = failure_cause::none;
  /// The request has certainly had no effect. Only code that holds the refused ask itself sets it.
  bool is_unapplied = false;
  std::uint32_t retry_after_seconds = 0;  ///< for `key_limit` and `long_replay`; rounded down

  friend bool operator==(const failure_facts&, const failure_facts&) = default;
};

}  // namespace casty::detail
