/// @file
/// `reply_capture`: receives the reply to a request as bytes, for code that lacks its type.
#pragma once

#include <optional>
#include <string>

#include "casty/wire/archive.hpp"

namespace casty::detail {

/// The folder sharding implements it, because it needs the codec of messages between nodes.
///
/// @thread  Any.
class reply_capture {
 public:
  /// A request that is decoded with this resolver replies to this object.
  [[nodiscard]] virtual wire::ref_resolver& resolver() noexcept = 0;
  /// Empty if no reply has arrived. Refs in the reply have no bytes.
  [[nodiscard]] virtual std::optional<std::string> take() = 0;

 protected:
  ~reply_capture() = default;
};

}  // namespace casty::detail
