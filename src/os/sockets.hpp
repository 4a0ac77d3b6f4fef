/// @file
/// Calls for sockets that Asio lacks. `new_socket.hpp` passes new sockets to Asio.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "os/descriptor.hpp"
#include "os/process.hpp"

namespace casty::os {

/// A stream socket. Like an accepted one, it raises no SIGPIPE under Asio.
[[nodiscard]] descriptor new_stream_socket(int family, int protocol) noexcept;
/// The accepted socket does not block.
///
/// @param address  Null, or room for the address of the caller.
[[nodiscard]] descriptor accept_caller(int listener, void* address = nullptr,
                                       std::size_t address_bytes = 0) noexcept;

/// The longest path of a local socket.
[[nodiscard]] std::size_t socket_path_bytes_max() noexcept;

struct local_peer {
  user_id user = 0;
  process_id process = 0;  // 0 if this process cannot see it
};
/// The user and the process at the other end of a local socket.
[[nodiscard]] std::optional<local_peer> peer_of(int socket) noexcept;

/// The connection fails if data stays unacknowledged for so long.
void limit_retransmissions(int socket, std::chrono::seconds time) noexcept;
/// The socket takes more data only while fewer bytes wait to be sent.
void limit_unsent_bytes(int socket, int bytes) noexcept;

enum class readiness : std::uint8_t { to_read, to_read_or_write };
/// True if the socket is ready or has an error. False after the time, or after a signal.
[[nodiscard]] bool wait_until_ready(int socket, readiness wanted, int milliseconds) noexcept;
/// Ends the connection, and with it the calls in which other threads wait.
void shut_down(const descriptor& socket) noexcept;

/// Reads `host` as the resolver reads numbers, so that `127.1` is one. False for any name.
[[nodiscard]] bool is_loopback_number(const std::string& host) noexcept;

}  // namespace casty::os
