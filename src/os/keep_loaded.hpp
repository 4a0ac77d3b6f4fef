/// @file
/// Keeps a plugin in memory.
#pragma once

namespace casty::os {

/// After this call, `dlclose` does not unload the binary that contains this address.
void keep_loaded(const void* address) noexcept;

}  // namespace casty::os
