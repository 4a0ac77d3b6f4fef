/// @file
/// Limits of a mailbox: its capacity, and the handling of messages that exceed it.
#pragma once

#include <cstdint>

namespace casty {

/// Determines what happens to a message when the mailbox is full.
enum class overflow : std::uint8_t {
  drop_new,      ///< the new message becomes a dead letter
  drop_oldest,   ///< the oldest waiting message becomes a dead letter
  backpressure,  ///< like `drop_new` for `tell`, but `try_tell` returns false, and `send` waits
  throw_error,   ///< like `backpressure`, but `tell` throws `errc::mailbox_full`
  as_configured = 255,  ///< the policy from the configuration; `drop_new` if it has none
};

/// The capacity of a mailbox, and its overflow strategy. Timer messages, `terminated`, and the
/// replies to the actor's own asks are always accepted, and do not count.
struct mailbox {
  /// Uses the capacity from the configuration; unlimited if it has no entry.
  static constexpr std::uint32_t as_configured = UINT32_MAX;

  /// Maximum number of waiting messages; 0 means unlimited. The message being handled does not
  /// count. As many urgent messages can wait in addition; `overflow` applies to them separately.
  std::uint32_t capacity = 0;
  casty::overflow overflow = casty::overflow::as_configured;

  friend bool operator==(const mailbox&, const mailbox&) = default;
};

}  // namespace casty
