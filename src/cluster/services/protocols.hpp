/// @file
/// Finds the protocols of this program by the names that all nodes know.
#pragma once

#include <string_view>

#include "casty/remote/detail/ref_resolver.hpp"

namespace casty::cluster {

struct known_protocol {
  const void* key = nullptr;  // the identity of its type
  const wire::protocol_descriptor* descriptor = nullptr;
};

/// Null if no source file has registered a protocol of this name.
/// @thread  Any.
[[nodiscard]] known_protocol find_protocol(std::string_view name);

}  // namespace casty::cluster
