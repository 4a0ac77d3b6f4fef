#include "observe/local_client.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <stdexcept>
#include <system_error>

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "casty/core/error.hpp"
#include "os/new_socket.hpp"
#include "os/sockets.hpp"

namespace casty::observe {

namespace {

namespace asio = boost::asio;
using asio::local::stream_protocol;
using boost::system::error_code;

constexpr std::chrono::seconds silence_max{5};
constexpr std::chrono::milliseconds connect_retry_delay{10};

class local_connection {
 public:
  explicit local_connection(const std::string& path) : path_(path) {}

  // Fails with would_block while too many clients wait. Depending on its version, Asio reports that
  // as a lack of buffers, or as a success without a peer.
  [[nodiscard]] error_code connect_at_once() {
    error_code failed;
    socket_ = stream_protocol::socket(io_);
    os::open_socket(socket_, stream_protocol(), failed);
    if (failed) {
      throw error(errc::unavailable, "socket: " + failed.message());
    }
    socket_.non_blocking(true);
    failed = socket_.connect(stream_protocol::endpoint(path_), failed);
    if (!failed) {
      (void)socket_.remote_endpoint(failed);
    }
    const bool is_busy =
        failed == asio::error::no_buffer_space || failed == asio::error::not_connected;
    return is_busy ? asio::error::would_block : failed;
  }

  // False if the process of the socket has ended.
  [[nodiscard]] bool connect() {
    if (path_.size() > os::socket_path_bytes_max()) {
      return false;
    }
    error_code failed = connect_at_once();
    for (auto left = silence_max / connect_retry_delay;
         left > 0 && failed == asio::error::would_block; --left) {
      asio::steady_timer(io_, connect_retry_delay).wait();
      failed = connect_at_once();
    }
    if (failed == asio::error::connection_refused) {
      remove_unused_socket(path_);
    } else if (failed != boost::system::errc::no_such_file_or_directory) {
      check(failed);
    }
    return !failed;
  }

  void send(const std::string& line) {
    asio::async_write(socket_, asio::buffer(line), outcome_keeper{this});
    check(wait_for_outcome());
  }

  [[nodiscard]] std::string receive_until_closed() {
    std::string reply;
    for (std::array<char, 16'384> part = {};;) {
      socket_.async_read_some(asio::buffer(part), outcome_keeper{this});
      const error_code failed = wait_for_outcome();
      if (failed == asio::error::eof) {
        return reply;
      }
      check(failed);
      reply.append(part.data(), bytes_);
    }
  }

  [[nodiscard]] int handle() { return socket_.native_handle(); }

 private:
  struct outcome_keeper {
    void operator()(const error_code& failed, std::size_t bytes) const noexcept {
      connection->outcome_ = failed;
      connection->bytes_ = bytes;
    }

    local_connection* connection;
  };

  // Returns would_block if the operation has not ended in time.
  [[nodiscard]] error_code wait_for_outcome() {
    outcome_ = asio::error::would_block;
    io_.restart();
    io_.run_for(silence_max);
    return outcome_;
  }

  void check(const error_code& failed) const {
    if (failed) {
      const bool is_late = failed == asio::error::would_block;
      throw std::runtime_error(path_ + ": " +
                               (is_late ? "the node does not reply" : failed.message()));
    }
  }

  const std::string& path_;
  asio::io_context io_;
  stream_protocol::socket socket_{io_};
  error_code outcome_;
  std::size_t bytes_ = 0;
};

}  // namespace

std::optional<std::string> ask_local_server(const std::string& path, const std::string& line) {
  local_connection connection(path);
  if (!connection.connect()) {
    return std::nullopt;
  }
  connection.send(line);
  return connection.receive_until_closed();
}

os::process_id process_of_local_server(const std::string& path) {
  local_connection connection(path);
  return connection.connect() ? os::peer_of(connection.handle()).value_or(os::local_peer()).process
                              : 0;
}

bool is_socket_in_use(const std::string& path) try {
  const error_code failed = local_connection(path).connect_at_once();
  return !failed || failed == asio::error::would_block;
} catch (const boost::system::system_error& thrown) {  // Asio needs descriptors of its own
  throw error(errc::unavailable, "socket: " + thrown.code().message());
}

// A process that restarts may take the name between a check and the removal. So the socket is
// checked under a name of this process.
void remove_unused_socket(const std::string& path) {
  const std::string aside =
      std::filesystem::path(path).replace_filename(std::to_string(os::this_process()) + ".old");
  if (aside.size() > os::socket_path_bytes_max()) {
    return;
  }
  std::error_code failed;
  std::filesystem::rename(path, aside, failed);
  if (failed) {
    return;
  }
  if (is_socket_in_use(aside)) {
    std::filesystem::rename(aside, path, failed);
  } else {
    std::filesystem::remove(aside, failed);
  }
}

}  // namespace casty::observe
