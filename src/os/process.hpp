/// @file
/// This process, other processes, and the machine on which they run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace casty::os {

using process_id = std::int32_t;
using user_id = std::uint32_t;

[[nodiscard]] process_id this_process() noexcept;
/// The user whose rights this process has.
[[nodiscard]] user_id this_user() noexcept;
/// How many files and sockets this process may have open; SIZE_MAX if that is unknown.
[[nodiscard]] std::size_t descriptors_max() noexcept;

/// Each may be null.
struct fork_handlers {
  void (*before_fork)() = nullptr;
  void (*in_parent)() = nullptr;
  void (*in_child)() = nullptr;
};
/// For all later calls of `fork`.
void call_around_fork(const fork_handlers& handlers) noexcept;

/// Differs between any two starts of a program, but not in a child of `fork`.
[[nodiscard]] std::uint64_t random_identity();

/// The host name and the boot id. Where the boot id is unknown, each start of a program counts as
/// another machine, so that no two machines count as one.
[[nodiscard]] std::string machine_identity();

/// A path that leads to the root folder as another process of this user sees it; empty if there is
/// no such path.
[[nodiscard]] std::string root_folder_of(process_id process);
/// As that process names it; empty if that is unknown.
[[nodiscard]] std::string working_folder_of(process_id process);

}  // namespace casty::os
