/// @file
/// A Unix domain socket on which an observer replies to other programs of the same user, on the
/// same machine.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/duration.hpp"
#include "observe/io_threads.hpp"

namespace casty::observe {

/// The folders in which programs look for the sockets of nodes, the preferred one first:
/// `$XDG_RUNTIME_DIR/casty`, `/run/user/UID/casty`, and `casty-UID` in the folder for temporary
/// files.
[[nodiscard]] std::vector<std::string> local_socket_folders();

/// Listens at a socket that only the user of this process can open. A client sends one line, gets
/// the reply, and the connection ends. The number of clients, the length of a request and the
/// time of a connection are limited.
///
/// @thread  Constructed and destroyed by any thread except those of `threads`, which outlive it.
class local_server {
 public:
  static constexpr std::size_t request_bytes_max = 65'536;
  static constexpr std::size_t clients_max = 64;  // scripts send corrections in parallel

  struct options {
    /// The first folder that can be used contains the socket.
    std::vector<std::string> folders = local_socket_folders();
    /// For a request and its reply.
    duration timeout = duration::seconds(5);
    /// Chooses the threads for a request.
    std::function<lane(std::string_view)> lane_of = [](std::string_view) { return lane::checks; };
  };

  /// @param name   Names the socket, for example HOST:PORT.
  /// @param reply  Returns the reply to a line. Must not throw.
  /// @throws  `casty::error` with unavailable and the reasons, if no folder can be used. That is
  ///          also the case if another process listens there at the same name.
  local_server(io_threads& threads, const std::string& name,
               std::function<std::string(std::string_view request)> reply, const options& chosen);
  local_server(io_threads& threads, const std::string& name,
               std::function<std::string(std::string_view request)> reply)
      : local_server(threads, name, std::move(reply), options()) {}
  local_server(const local_server&) = delete;
  local_server& operator=(const local_server&) = delete;
  ~local_server();

  [[nodiscard]] const std::string& path() const noexcept { return path_; }

 private:
  struct listener;

  std::string path_;
  std::shared_ptr<listener> listener_;
};

}  // namespace casty::observe
