#include "observe/local_server.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "casty/core/error.hpp"
#include "observe/local_client.hpp"
#include "os/files.hpp"
#include "os/new_socket.hpp"

namespace casty::observe {

namespace {

namespace asio = boost::asio;
namespace filesystem = std::filesystem;
using asio::local::stream_protocol;
using boost::system::error_code;

constexpr std::chrono::milliseconds accept_retry_delay{100};

[[noreturn]] void fail(const std::string& path, const std::error_code& reason) {
  throw error(errc::unavailable, path + ": " + reason.message());
}

// Creates the folder if necessary. Nobody else may exchange the sockets in it.
void open_folder(const std::string& path) {
  if (const int code = os::create_private_folder(path); code != 0) {
    fail(path, {code, std::generic_category()});
  }
  if (!os::is_private_folder(path)) {
    throw error(errc::unavailable, path + " is not a folder that only this user can open");
  }
}

// Long names lose their beginning: the port stays.
std::string socket_path(const std::string& folder, std::string name, std::string_view suffix) {
  std::ranges::replace(name, '/', '_');
  const std::size_t path_bytes_max = os::socket_path_bytes_max();
  const std::size_t other_bytes = folder.size() + 1 + suffix.size();
  if (other_bytes >= path_bytes_max) {
    throw error(errc::unavailable, folder + " is too long for the path of a socket");
  }
  const std::size_t name_bytes = std::min(name.size(), path_bytes_max - other_bytes);
  return folder + "/" + name.substr(name.size() - name_bytes) + std::string(suffix);
}

// The socket gets its name when it can be used. So a client never takes a new socket for the one of
// a killed process. Other nodes may start at the same time, so the first name is not shared either.
stream_protocol::acceptor listen_at(asio::io_context& io, const std::string& path,
                                    const std::string& unnamed) {
  if (is_socket_in_use(path)) {
    throw error(errc::unavailable, "another process listens at " + path);
  }
  stream_protocol::acceptor made(io);
  error_code failed;
  os::open_socket(made, stream_protocol(), failed);
  if (failed) {
    fail("socket", failed);
  }
  std::error_code reason;
  filesystem::remove(unnamed, reason);
  try {
    made.non_blocking(true);
    made.bind(stream_protocol::endpoint(unnamed));
    filesystem::permissions(unnamed,
                            filesystem::perms::owner_read | filesystem::perms::owner_write);
    // With a full queue, macOS refuses clients as if the process had ended.
    made.listen(asio::socket_base::max_listen_connections);
    filesystem::rename(unnamed, path);
    return made;
  } catch (const boost::system::system_error& thrown) {
    reason = thrown.code();
  } catch (const std::system_error& thrown) {
    reason = thrown.code();
  }
  std::error_code ignored;
  filesystem::remove(unnamed, ignored);
  fail(path, reason);
}

bool is_allowed(stream_protocol::socket& client) noexcept {
  const std::optional<os::local_peer> peer = os::peer_of(client.native_handle());
  return peer && peer->user == os::this_user();
}

}  // namespace

std::vector<std::string> local_socket_folders() {
  const std::string user = std::to_string(os::this_user());
  std::vector<std::string> folders;
  const auto add = [&](const std::string& folder) {
    if (std::ranges::find(folders, folder) == folders.end()) {
      folders.push_back(folder);
    }
  };
  if (const char* const chosen = std::getenv("XDG_RUNTIME_DIR");
      chosen != nullptr && *chosen == '/') {
    add(std::string(chosen) + "/casty");
  }
  add("/run/user/" + user + "/casty");
  std::error_code missing;
  const filesystem::path temporary = filesystem::temp_directory_path(missing);
  add((missing ? "/tmp" : temporary.string()) + "/casty-" + user);
  return folders;
}

struct local_server::listener : std::enable_shared_from_this<listener> {
  // Exists until its last callback has run.
  struct client {
    explicit client(stream_protocol::socket accepted)
        : socket(std::move(accepted)), deadline(socket.get_executor()) {}
    void close() {
      error_code ignored;
      socket.close(ignored);
      deadline.cancel();
    }

    stream_protocol::socket socket;
    asio::steady_timer deadline;
    std::string text = {};  // the request, then the reply
  };

  listener(io_threads& used, stream_protocol::acceptor bound,
           std::function<std::string(std::string_view)> replies, const options& chosen)
      : threads(used),
        socket(std::move(bound)),
        again(used.sockets()),
        reply(std::move(replies)),
        lane_of(chosen.lane_of),
        timeout(chosen.timeout) {}

  void accept() {
    socket.async_wait(stream_protocol::acceptor::wait_read,
                      [self = shared_from_this()](const error_code& failed) {
                        if (!self->is_closed && !failed) {
                          self->take_next();
                        }
                      });
  }
  void take_next() {
    stream_protocol::socket made(socket.get_executor());
    error_code failure;
    os::assign_new(made, stream_protocol(), os::accept_caller(socket.native_handle()), failure);
    if (failure && !os::has_no_caller(failure)) {  // no file descriptor is left
      again.expires_after(accept_retry_delay);
      again.async_wait([self = shared_from_this()](const error_code& failed) {
        if (!self->is_closed && !failed) {
          self->accept();
        }
      });
      return;
    }
    if (!failure) {
      std::erase_if(clients, [](const auto& each) { return each.expired(); });
      if (is_allowed(made) && clients.size() < clients_max) {
        serve(std::make_shared<client>(std::move(made)));
      }
    }
    accept();
  }
  void serve(const std::shared_ptr<client>& served) {
    clients.push_back(served);
    served->deadline.expires_after(std::chrono::nanoseconds(timeout.count()));
    served->deadline.async_wait([served = std::weak_ptr(served)](const error_code& cancelled) {
      if (const auto open = served.lock(); open != nullptr && !cancelled) {
        open->close();
      }
    });
    asio::async_read_until(
        served->socket, asio::dynamic_buffer(served->text, request_bytes_max), '\n',
        [self = shared_from_this(), served](const error_code& failed, std::size_t bytes) {
          if (failed || self->is_closed) {
            served->close();
            return;
          }
          self->send_reply(served, bytes - 1);
        });
  }
  void send_reply(const std::shared_ptr<client>& served, std::size_t request_bytes) {
    served->text.resize(request_bytes);
    threads.offload(
        lane_of(served->text),
        [self = shared_from_this(), served] { served->text = self->reply(served->text); },
        [served] {
          asio::async_write(served->socket, asio::buffer(served->text),
                            [served](const error_code&, std::size_t) { served->close(); });
        });
  }
  void close() {
    is_closed = true;
    error_code ignored;
    socket.close(ignored);
    again.cancel();
    for (const std::weak_ptr<client>& each : clients) {
      if (const auto open = each.lock()) {
        open->close();
      }
    }
  }

  io_threads& threads;
  stream_protocol::acceptor socket;
  asio::steady_timer again;
  const std::function<std::string(std::string_view)> reply;
  const std::function<lane(std::string_view)> lane_of;
  const duration timeout;
  std::vector<std::weak_ptr<client>> clients = {};
  bool is_closed = false;
};

local_server::local_server(io_threads& threads, const std::string& name,
                           std::function<std::string(std::string_view request)> reply,
                           const options& chosen) {
  std::string reasons;
  for (const std::string& folder : chosen.folders) {
    try {
      open_folder(folder);
      path_ = socket_path(folder, name, ".sock");
      auto bound = listen_at(threads.sockets(), path_, socket_path(folder, name, ".new"));
      listener_ = std::make_shared<listener>(threads, std::move(bound), std::move(reply), chosen);
      threads.run_and_wait([this] { listener_->accept(); });
      return;
    } catch (const error& unusable) {
      reasons += (reasons.empty() ? "" : "; ") + std::string(unusable.what());
    }
  }
  throw error(errc::unavailable, reasons);
}

// First the name, so that the next process at this address can take it.
local_server::~local_server() {
  std::error_code ignored;
  filesystem::remove(path_, ignored);
  listener_->threads.run_and_wait([this] { listener_->close(); });
}

}  // namespace casty::observe
