/// @file
/// The other end of a `local_server`.
#pragma once

#include <optional>
#include <string>

#include "os/process.hpp"

namespace casty::observe {

/// Sends a line, and returns the whole reply. Returns nothing if the process of the socket has
/// ended, and deletes the socket then.
///
/// @throws  `std::runtime_error` with the reason, also if the process is silent for 5 s.
[[nodiscard]] std::optional<std::string> ask_local_server(const std::string& path,
                                                          const std::string& line);

/// 0 if that process has ended, or if this process cannot see it.
///
/// @throws  Like `ask_local_server`.
[[nodiscard]] os::process_id process_of_local_server(const std::string& path);

/// False for the socket of a process that was killed, which refuses connections.
///
/// @throws  `casty::error` with unavailable if this process cannot open a socket.
[[nodiscard]] bool is_socket_in_use(const std::string& path);

/// Deletes the socket of a process that was killed. A socket that a process listens at stays.
void remove_unused_socket(const std::string& path);

}  // namespace casty::observe
