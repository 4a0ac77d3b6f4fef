/// @file
/// A user's message to an entity in its envelope, while it has no receiver yet.
#pragma once

#include <cstdint>
#include <memory>
#include <new>

#include "casty/sharding/detail/parcel_descriptor.hpp"
#include "runtime/state/system_message.hpp"

namespace casty::detail {

struct envelope_discarder {
  void operator()(envelope* message) const noexcept { discard(message); }
};
using sealed_message = std::unique_ptr<envelope, envelope_discarder>;

/// Like `seal_with`, for a type that is known only at run time.
template <class Make>
[[nodiscard]] sealed_message seal_described(const parcel_descriptor& type, const Make& make) {
  const message_operations& plain = *type.plain;
  const auto kind = plain.is_urgent ? envelope_kind::urgent : envelope_kind::message;
  auto* const open = ::new (allocate_block(plain.bytes))
      envelope{nullptr, nullptr, 0, type.position, kind, 0, &plain};
  block_guard guard(open, plain.bytes);
  make(payload_address(open));
  guard.block = nullptr;
  return sealed_message(open);
}

[[nodiscard]] inline sealed_message seal_moved(const parcel_descriptor& type, void* message) {
  return seal_described(type, [&](void* storage) { type.move(storage, message); });
}

/// The caller posts or drops the result.
[[nodiscard]] inline envelope* addressed_to(const actor_handle& receiver, sealed_message message,
                                            std::uint8_t flags) noexcept {
  message->actor = receiver.actor;
  message->generation = receiver.generation;
  message->flags = flags;
  return message.release();
}

}  // namespace casty::detail
