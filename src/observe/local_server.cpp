#include "observe/local_server.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <utility>

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "casty/core/error.hpp"

namespace casty::observe {

namespace {

namespace asio = boost::asio;
namespace filesystem = std::filesystem;
using asio::local::stream_protocol;
using boost::system::error_code;

constexpr std::chrono::milliseconds accept_retry_delay{100};
constexpr std::size_t path_bytes_max = sizeof(sockaddr_un::sun_path) - 1;
constexpr int waiting_clients_max = 8;

[[noreturn]] void fail(const std::string& path) {
  throw error(errc::unavailable, path + ": " + std::strerror(errno));
}

// Creates the folder if necessary. Nobody else may exchange the sockets in it.
void open_folder(const std::string& path) {
  struct stat found = {};
  if ((::mkdir(path.c_str(), S_IRWXU) != 0 && errno != EEXIST) ||
      ::lstat(path.c_str(), &found) != 0) {
    fail(path);
  }
  if (!S_ISDIR(found.st_mode) || found.st_uid != ::geteuid() ||
      (found.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
    throw error(errc::unavailable, path + " is not a folder that only this user can open");
  }
}

sockaddr_un address_of(const std::string& path) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, path_bytes_max);
  return address;
}

// Long names lose their beginning: the port stays.
std::string socket_path(const std::string& folder, std::string name, std::string_view suffix) {
  std::ranges::replace(name, '/', '_');
  const std::size_t other_bytes = folder.size() + 1 + suffix.size();
  if (other_bytes >= path_bytes_max) {
    throw error(errc::unavailable, folder + " is too long for the path of a socket");
  }
  const std::size_t name_bytes = std::min(name.size(), path_bytes_max - other_bytes);
  return folder + "/" + name.substr(name.size() - name_bytes) + std::string(suffix);
}

int open_local_socket() {
  const int made = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (made < 0) {
    fail("socket");
  }
  return made;
}

// The socket of a process that was killed refuses connections.
bool is_in_use(const std::string& path) {
  const sockaddr_un address = address_of(path);
  const int probe = open_local_socket();
  const int connected =
      ::connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof(address));
  const int reason = errno;
  ::close(probe);
  return connected == 0 || reason == EAGAIN;  // EAGAIN: too many clients wait
}

// The socket gets its name when it can be used. So a client never takes a new socket for the one of
// a killed process. Other nodes may start at the same time, so the first name is not shared either.
int listen_at(const std::string& path, const std::string& unnamed) {
  if (is_in_use(path)) {
    throw error(errc::unavailable, "another process listens at " + path);
  }
  const sockaddr_un address = address_of(unnamed);
  const int made = open_local_socket();
  ::unlink(unnamed.c_str());
  if (::bind(made, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
      ::chmod(unnamed.c_str(), S_IRUSR | S_IWUSR) != 0 ||
      ::listen(made, waiting_clients_max) != 0 || ::rename(unnamed.c_str(), path.c_str()) != 0) {
    const int reason = errno;
    ::close(made);
    ::unlink(unnamed.c_str());
    errno = reason;
    fail(path);
  }
  return made;
}

bool is_allowed(int client) noexcept {
  ucred peer = {};
  socklen_t bytes = sizeof(peer);
  return ::getsockopt(client, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 &&
         peer.uid == ::geteuid();
}

}  // namespace

std::vector<std::string> local_socket_folders() {
  const std::string user = std::to_string(::geteuid());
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

// A process that restarts may take the name between a check and the removal. So the socket is
// checked under a name of this process.
void remove_unused_socket(const std::string& path) {
  const std::string aside =
      filesystem::path(path).replace_filename(std::to_string(::getpid()) + ".old");
  if (aside.size() > path_bytes_max || ::rename(path.c_str(), aside.c_str()) != 0) {
    return;
  }
  if (is_in_use(aside)) {
    (void)::rename(aside.c_str(), path.c_str());
  } else {
    ::unlink(aside.c_str());
  }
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

  listener(io_threads& used, int bound, std::function<std::string(std::string_view)> replies,
           const options& chosen)
      : threads(used),
        socket(used.sockets(), stream_protocol(), bound),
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
    const int made =
        ::accept4(socket.native_handle(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (made < 0 && errno != EAGAIN && errno != ECONNABORTED) {  // no file descriptor is left
      again.expires_after(accept_retry_delay);
      again.async_wait([self = shared_from_this()](const error_code& failed) {
        if (!self->is_closed && !failed) {
          self->accept();
        }
      });
      return;
    }
    if (made >= 0) {
      std::erase_if(clients, [](const auto& each) { return each.expired(); });
      if (is_allowed(made) && clients.size() < clients_max) {
        serve(std::make_shared<client>(
            stream_protocol::socket(socket.get_executor(), stream_protocol(), made)));
      } else {
        ::close(made);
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
      const int bound = listen_at(path_, socket_path(folder, name, ".new"));
      listener_ = std::make_shared<listener>(threads, bound, std::move(reply), chosen);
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
  ::unlink(path_.c_str());
  listener_->threads.run_and_wait([this] { listener_->close(); });
}

}  // namespace casty::observe
