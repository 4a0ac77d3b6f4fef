#include "os/sockets.hpp"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <memory>

#include "os/forms.hpp"

namespace casty::os {

namespace {

[[maybe_unused]] bool set_socket_option(int socket, int level, int name, int value) noexcept {
  return ::setsockopt(socket, level, name, &value, sizeof(value)) == 0;
}

#if !CASTY_OS_LINUX
// A program that another thread starts at this very moment still inherits the socket.
//
// Asio sets SO_NOSIGPIPE only on the sockets that it opens itself. macOS refuses the option if the
// caller has reset the connection already.
descriptor prepared_socket(int made) noexcept {
  descriptor socket(made);
  if (!socket || ::fcntl(made, F_SETFD, FD_CLOEXEC) != 0) {
    return {};
  }
#ifdef SO_NOSIGPIPE
  if (!set_socket_option(made, SOL_SOCKET, SO_NOSIGPIPE, 1)) {
    errno = ECONNABORTED;
    return {};
  }
#endif
  return socket;
}
#endif

}  // namespace

descriptor new_stream_socket(int family, int protocol) noexcept {
#if CASTY_OS_LINUX
  return descriptor(::socket(family, SOCK_STREAM | SOCK_CLOEXEC, protocol));
#else
  return prepared_socket(::socket(family, SOCK_STREAM, protocol));
#endif
}

descriptor accept_caller(int listener, void* address, std::size_t address_bytes) noexcept {
  auto* const caller = static_cast<sockaddr*>(address);
  auto bytes = static_cast<socklen_t>(address_bytes);
  socklen_t* const room = caller == nullptr ? nullptr : &bytes;
#if CASTY_OS_LINUX
  return descriptor(::accept4(listener, caller, room, SOCK_NONBLOCK | SOCK_CLOEXEC));
#else
  descriptor made = prepared_socket(::accept(listener, caller, room));
  if (made && ::fcntl(made.number(), F_SETFL, O_NONBLOCK) != 0) {
    return {};
  }
  return made;
#endif
}

std::size_t socket_path_bytes_max() noexcept { return sizeof(sockaddr_un::sun_path) - 1; }

std::optional<local_peer> peer_of(int socket) noexcept {
#ifdef __linux__
  ucred peer = {};
  socklen_t bytes = sizeof(peer);
  if (::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) != 0) {
    return std::nullopt;
  }
  return local_peer{peer.uid, peer.pid};
#else
  local_peer peer;
  gid_t group = 0;
  if (::getpeereid(socket, &peer.user, &group) != 0) {
    return std::nullopt;
  }
#ifdef LOCAL_PEERPID
  socklen_t bytes = sizeof(peer.process);
  (void)::getsockopt(socket, SOL_LOCAL, LOCAL_PEERPID, &peer.process, &bytes);
#endif
  return peer;
#endif
}

void limit_retransmissions([[maybe_unused]] int socket,
                           [[maybe_unused]] std::chrono::seconds time) noexcept {
#ifdef TCP_USER_TIMEOUT
  const auto milliseconds = static_cast<int>(std::chrono::milliseconds(time).count());
  set_socket_option(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, milliseconds);
#elif defined(TCP_RXT_CONNDROPTIME)
  set_socket_option(socket, IPPROTO_TCP, TCP_RXT_CONNDROPTIME, static_cast<int>(time.count()));
#endif
}

void limit_unsent_bytes([[maybe_unused]] int socket, [[maybe_unused]] int bytes) noexcept {
#ifdef TCP_NOTSENT_LOWAT
  set_socket_option(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, bytes);
#endif
}

bool wait_until_ready(int socket, readiness wanted, int milliseconds) noexcept {
  const auto events = static_cast<short>(wanted == readiness::to_read ? POLLIN : POLLIN | POLLOUT);
  pollfd watched{socket, events, 0};
  const int found = ::poll(&watched, 1, milliseconds);
  return found > 0 || (found < 0 && errno != EINTR);
}

void shut_down(const descriptor& socket) noexcept { ::shutdown(socket.number(), SHUT_RDWR); }

bool is_loopback_number(const std::string& host) noexcept {
  addrinfo only_numbers{};
  only_numbers.ai_flags = AI_NUMERICHOST;
  only_numbers.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &only_numbers, &found) != 0) {
    return false;
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owned(found, &::freeaddrinfo);
  if (found->ai_family == AF_INET) {
    constexpr unsigned loopback_network = 127;
    const auto* const v4 = reinterpret_cast<const sockaddr_in*>(found->ai_addr);
    return ntohl(v4->sin_addr.s_addr) >> 24U == loopback_network;
  }
  const auto* const v6 = reinterpret_cast<const sockaddr_in6*>(found->ai_addr);
  return found->ai_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr);
}

}  // namespace casty::os
