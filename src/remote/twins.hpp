/// @file
/// Refuses a message if its protocol has another one with the same schema.
#pragma once

#include <algorithm>
#include <span>

#include "casty/remote/detail/ref_resolver.hpp"
#include "runtime/messaging/limited_log.hpp"

namespace casty::remote {

/// Returns true, and logs both types, if the message at `position` has a twin. The sender checks
/// that as well as the receiver, because each one may know only a part of the protocol.
[[nodiscard]] inline bool refuses_twin(detail::system_services& system,
                                       const wire::protocol_descriptor& protocol,
                                       unsigned position) noexcept {
  const std::span messages(protocol.messages, protocol.count);
  const wire::message_descriptor& message = messages[position];
  const auto twin = std::ranges::find_if(messages, [&](const wire::message_descriptor& each) {
    return &each != &message && each.fingerprint == message.fingerprint;
  });
  if (twin == messages.end()) {
    return false;
  }
  detail::log_limited(system, system.measures.twin_log, log_level::error,
                      "a message is refused, because another node cannot tell it from another "
                      "message of its protocol; give each one its own name in casty::schema",
                      {{"type", message.type->name}, {"other", twin->type->name}});
  return true;
}

}  // namespace casty::remote
