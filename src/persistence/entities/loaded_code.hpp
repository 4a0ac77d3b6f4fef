/// @file
/// Identifies the code that the event handlers of this process can call.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace casty::detail {

/// The executable, or a shared library.
struct loaded_binary {
  std::string path;
  std::uint64_t hash = 0;
  std::vector<std::string> needed = {};  // the file names of the libraries that it is linked with
};

/// Combines the hashes of all binaries, whatever their folder. It leaves out the runtimes of C and
/// C++, the dependencies of casty, and the libraries that only these need. They differ between
/// machines, change with each security patch, and may be loaded late.
[[nodiscard]] std::uint64_t hash_of_program(std::span<const loaded_binary> binaries);

/// The same for the binaries that are loaded now.
///
/// @thread  Any.
[[nodiscard]] std::uint64_t hash_of_loaded_code();

}  // namespace casty::detail
