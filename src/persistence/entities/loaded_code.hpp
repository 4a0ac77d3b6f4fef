/// @file
/// Identifies the code that the event handlers of this process can call.
#pragma once

#include <cstdint>
#include <span>

#include "os/loaded_binaries.hpp"

namespace casty::detail {

using os::loaded_binary;

/// Combines the hashes of all binaries, whatever their folder. It leaves out the runtimes of C and
/// C++, the dependencies of casty, and the libraries that only these need. They differ between
/// machines, change with each security patch, and may be loaded late.
[[nodiscard]] std::uint64_t hash_of_program(std::span<const loaded_binary> binaries);

/// The same for the binaries that are loaded now. Where they are unknown, as on macOS, each start
/// of a program counts as other code. That costs replays, and misses only a plugin that the
/// process replaces while it runs.
///
/// @thread  Any.
[[nodiscard]] std::uint64_t hash_of_loaded_code();

}  // namespace casty::detail
