/// @file
/// TCP connections of one thread to servers on the loopback interface.
#pragma once

#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace bench {

class connections {
 public:
  /// @param addresses  HOST:PORT in 127.0.0.0/8, or several with commas, which are used in turn.
  connections(const std::string& addresses, std::size_t count)
      : epoll_(checked(::epoll_create1(0), "epoll_create1")), links_(count), events_(count) {
    std::vector<sockaddr_in> servers;
    std::istringstream list(addresses + ',');
    for (std::string address; std::getline(list, address, ',');) {
      servers.push_back(parsed(address));
    }
    for (std::size_t at = 0; at < count; ++at) {
      const sockaddr_in& server = servers[at % servers.size()];
      const int socket = links_[at].socket = checked(::socket(AF_INET, SOCK_STREAM, 0), "socket");
      const int yes = 1;
      checked(::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes)), "setsockopt");
      checked(::connect(socket, reinterpret_cast<const sockaddr*>(&server), sizeof(server)),
              "connect");
      epoll_event readable{.events = EPOLLIN, .data = {.u64 = at}};
      checked(::epoll_ctl(epoll_, EPOLL_CTL_ADD, socket, &readable), "epoll_ctl");
    }
  }
  connections(const connections&) = delete;
  connections& operator=(const connections&) = delete;
  ~connections() {
    for (const link& each : links_) {
      ::close(each.socket);
    }
    ::close(epoll_);
  }

  /// The next `exchange` sends the bytes, with one system call for each connection.
  void write(std::size_t at, std::string_view bytes) { links_[at].output += bytes; }

  /// Sends the written bytes, and waits for input. Returns false if none has arrived in time.
  ///
  /// @param parse  (std::size_t connection, std::string_view input) -> number of consumed bytes
  template <class Parse>
  bool exchange(std::chrono::nanoseconds timeout, Parse parse) {
    for (link& each : links_) {
      while (!each.output.empty()) {
        const ssize_t sent =
            ::send(each.socket, each.output.data(), each.output.size(), MSG_NOSIGNAL);
        each.output.erase(0, static_cast<std::size_t>(checked(sent, "send")));
      }
    }
    const auto whole = std::chrono::floor<std::chrono::milliseconds>(timeout);
    if (whole.count() == 0) {  // too short for `epoll_wait`
      pollfd input{.fd = epoll_, .events = POLLIN, .revents = 0};
      const timespec span{.tv_sec = 0, .tv_nsec = timeout.count()};
      checked(::ppoll(&input, 1, &span, nullptr), "ppoll");
    }
    const int ready = ::epoll_wait(epoll_, events_.data(), static_cast<int>(events_.size()),
                                   static_cast<int>(whole.count()));
    for (std::size_t at = 0; at < static_cast<std::size_t>(checked(ready, "epoll_wait")); ++at) {
      const std::size_t number = events_[at].data.u64;
      link& source = links_[number];
      const ssize_t size = checked(::read(source.socket, chunk_.data(), chunk_.size()), "read");
      if (size == 0) {
        throw std::runtime_error("the server has closed the connection");
      }
      source.input.append(chunk_.data(), static_cast<std::size_t>(size));
      source.input.erase(0, parse(number, std::string_view(source.input)));
    }
    return ready != 0;
  }

 private:
  struct link {
    int socket = -1;
    std::string input;
    std::string output;
  };

  template <class Result>
  static Result checked(Result result, const char* call) {
    if (result < 0) {
      throw std::system_error(errno, std::generic_category(), call);
    }
    return result;
  }

  static sockaddr_in parsed(const std::string& address) {
    const std::size_t colon = address.find(':');
    sockaddr_in server{};
    if (colon == std::string::npos || !address.starts_with("127.") ||
        ::inet_pton(AF_INET, address.substr(0, colon).c_str(), &server.sin_addr) != 1) {
      throw std::runtime_error("'" + address + "' is not HOST:PORT on the loopback interface");
    }
    server.sin_family = AF_INET;
    server.sin_port = htons(static_cast<std::uint16_t>(std::stoul(address.substr(colon + 1))));
    return server;
  }

  int epoll_;
  std::vector<link> links_;
  std::vector<epoll_event> events_;
  std::array<char, 65'536> chunk_ = {};
};

}  // namespace bench
