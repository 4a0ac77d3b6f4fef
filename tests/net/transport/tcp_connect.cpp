#include "net/transport/tcp_connect.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "net/transport/tcp.hpp"
#include "support/name_server.hpp"

namespace {

using casty::duration;
using casty::net::alternate_families;
using casty::net::tcp_transport;
using addresses = std::vector<std::string>;

TEST_CASE("net/transport/tcp_connect: the families of addresses take turns") {
  CHECK(alternate_families({"[::1]:1", "[::2]:1", "[::3]:1", "1.1.1.1:1", "2.2.2.2:1"}) ==
        addresses{"[::1]:1", "1.1.1.1:1", "[::2]:1", "2.2.2.2:1", "[::3]:1"});
  CHECK(alternate_families({"1.1.1.1:1", "2.2.2.2:1", "[::1]:1"}) ==
        addresses{"1.1.1.1:1", "[::1]:1", "2.2.2.2:1"});
  CHECK(alternate_families({"1.1.1.1:1", "2.2.2.2:1"}) == addresses{"1.1.1.1:1", "2.2.2.2:1"});
}

// A port of 127.0.0.2 that answers no connection request, because its queue is full.
class silent_port {
 public:
  silent_port() : listener_(new_socket()) {
    at_.sin_family = AF_INET;
    at_.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1);
    socklen_t size = sizeof(at_);
    REQUIRE(::bind(listener_, address(), size) == 0);
    REQUIRE(::getsockname(listener_, address(), &size) == 0);
    REQUIRE(::listen(listener_, 0) == 0);
    for (int& each : callers_) {
      each = new_socket();
      (void)::connect(each, address(), size);
    }
  }
  silent_port(const silent_port&) = delete;
  silent_port& operator=(const silent_port&) = delete;
  ~silent_port() {
    ::close(listener_);
    for (const int each : callers_) {
      ::close(each);
    }
  }
  [[nodiscard]] std::string port() const { return std::to_string(ntohs(at_.sin_port)); }

 private:
  static int new_socket() {
    return ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  }
  [[nodiscard]] sockaddr* address() { return reinterpret_cast<sockaddr*>(&at_); }

  sockaddr_in at_ = {};
  int listener_;
  int callers_[4] = {};
};

TEST_CASE(
    "net/transport/tcp_connect: all addresses of a name are tried, also if the first is silent") {
  const silent_port silent;
  support::name_server names;
  names.set("peer.example:1",
            {"127.0.0.2:" + silent.port(), "127.0.0.1:1", "127.0.0.1:" + silent.port()});
  tcp_transport network({}, {.look_up = names.look_up()});
  const auto listening = network.listen("127.0.0.1:" + silent.port(), [](auto) {});
  std::optional<bool> is_connected;

  const duration begin = network.now();
  const auto call = network.connect(
      "peer.example:1", [&](auto made, std::string_view) { is_connected = made != nullptr; });
  while (!is_connected && network.now() < begin + duration::seconds(30)) {
    network.run_for(duration::milliseconds(5));
  }

  CHECK(is_connected == true);
}

TEST_CASE("net/transport/tcp_connect: if all addresses refuse, the reason is connection refused") {
  support::name_server names;
  names.set("peer.example:1", {"127.0.0.1:1", "127.0.0.2:1"});
  tcp_transport network({}, {.look_up = names.look_up()});
  std::string reason;
  const auto call = network.connect("peer.example:1", [&](auto made, std::string_view text) {
    CHECK(made == nullptr);
    reason = text;
  });
  const duration end = network.now() + duration::seconds(30);
  while (reason.empty() && network.now() < end) {
    network.run_for(duration::milliseconds(5));
  }
  CHECK(reason == casty::net::connection_refused);
}

TEST_CASE("net/transport/tcp_connect: many silent addresses take three sockets at a time") {
  const auto open_files = [] {
    return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
  };
  const silent_port silent;
  addresses targets(6, "127.0.0.2:" + silent.port());
  targets.push_back("127.0.0.1:" + silent.port());
  support::name_server names;
  names.set("peer.example:1", targets);
  tcp_transport network({}, {.look_up = names.look_up()});
  network.bind(targets.back());
  const std::ptrdiff_t files_before = open_files();
  std::ptrdiff_t sockets_max = 0;
  bool is_connected = false;

  const auto call = network.connect(
      "peer.example:1", [&](auto made, std::string_view) { is_connected = made != nullptr; });
  const duration end = network.now() + duration::seconds(30);
  while (!is_connected && network.now() < end) {
    network.run_for(duration::milliseconds(5));
    sockets_max = std::max(sockets_max, open_files() - files_before);
  }

  CHECK(is_connected);
  CHECK(sockets_max == 3);
}

}  // namespace
