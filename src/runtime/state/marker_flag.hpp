/// @file
/// Recognizes the markers of a closing shard in a mailbox: see runtime/actor/entity_markers.hpp.
#pragma once

#include <cstdint>

#include "casty/core/detail/envelope.hpp"
#include "runtime/state/system_message.hpp"

namespace casty::detail {

inline constexpr std::uint8_t marker_flag = 64;  // of a system message `call`

/// @param queued  May be null.
[[nodiscard]] inline bool is_marker(const envelope* queued) noexcept {
  return queued != nullptr && queued->kind == envelope_kind::system &&
         queued->tag == tag_of(system_message::call) && (queued->flags & marker_flag) != 0;
}

}  // namespace casty::detail
