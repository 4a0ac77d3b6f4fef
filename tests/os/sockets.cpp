#include "os/sockets.hpp"

#include <cerrno>

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <doctest/doctest.h>

namespace {

namespace os = casty::os;

bool is_inherited(const os::descriptor& socket) {
  return (::fcntl(socket.number(), F_GETFD) & FD_CLOEXEC) == 0;
}

TEST_CASE("os/sockets: no socket passes to another program, and an accepted one does not block") {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t bytes = sizeof(address);
  const os::descriptor listener = os::new_stream_socket(AF_INET, 0);
  REQUIRE(::bind(listener.number(), generic, bytes) == 0);
  REQUIRE(::listen(listener.number(), 1) == 0);
  REQUIRE(::getsockname(listener.number(), generic, &bytes) == 0);
  const os::descriptor caller = os::new_stream_socket(AF_INET, 0);
  REQUIRE(::connect(caller.number(), generic, bytes) == 0);

  const os::descriptor accepted = os::accept_caller(listener.number());

  REQUIRE(accepted);
  CHECK_FALSE(is_inherited(listener));
  CHECK_FALSE(is_inherited(accepted));
  CHECK((::fcntl(accepted.number(), F_GETFL) & O_NONBLOCK) != 0);
}

TEST_CASE("os/sockets: a failed accept leaves its reason") {
  const bool has_caller = static_cast<bool>(os::accept_caller(-1));
  const int reason = errno;

  CHECK_FALSE(has_caller);
  CHECK(reason == EBADF);
}

}  // namespace
