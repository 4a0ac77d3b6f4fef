#include "observe/http_server.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <doctest/doctest.h>

namespace http_server_test {

namespace observe = casty::observe;
using casty::duration;
using observe::http_responder;
using observe::http_response;
using observe::request_head;

constexpr int wait_seconds_max = 60;

struct fixed_clock final : casty::clock {
  [[nodiscard]] duration now() const noexcept override { return duration::seconds(0); }
  [[nodiscard]] duration wall_time() const noexcept override {
    return duration::seconds(784'111'777);
  }
};

// "/events" is a stream, "/throw" throws, and "/huge" exceeds the budget. Another target is the
// status of the response.
struct scripted_service final : observe::http_service {
  std::optional<http_response> admit(std::uint64_t /*connection*/,
                                     const request_head& /*head*/) override {
    return std::nullopt;
  }
  observe::http_result serve(const request_head& head, std::string_view /*body*/,
                             const http_responder& responder) override {
    if (head.access.target == "/throw") {
      throw std::runtime_error("the service has failed");
    }
    if (head.access.target == "/huge") {
      return http_response{200, std::string(observe::http_budget::bytes_max + 1, '#')};
    }
    if (head.access.target == "/events") {
      stream.set_value(responder);
      return observe::streamed_response();
    }
    return http_response{static_cast<unsigned>(std::stoul(head.access.target.substr(1))),
                         '<' + head.if_none_match + '>'};
  }
  [[nodiscard]] http_response explain(const observe::http_refusal& refusal) const override {
    return {refusal.status, refusal.detail};
  }
  void on_close(std::uint64_t connection) override {
    if (connection == 1) {
      first_closed.set_value();
    }
  }

  std::promise<http_responder> stream;
  std::promise<void> first_closed;
};

template <class Value>
Value await_value(std::promise<Value>& promised) {
  std::future<Value> value = promised.get_future();
  REQUIRE(value.wait_for(std::chrono::seconds(wait_seconds_max)) == std::future_status::ready);
  return value.get();
}

struct running_server {
  running_server() { server.start(service); }

  fixed_clock time;
  std::shared_ptr<scripted_service> service = std::make_shared<scripted_service>();
  observe::io_threads threads{[](const char* /*reason*/) {}};
  observe::http_server server{threads,
                              time,
                              {.name = "server",
                               .host = "127.0.0.1",
                               .connections_max = 4,
                               .timeout_seconds = wait_seconds_max,
                               .content_type = "text/plain",
                               .error_content_type = "text/plain"}};
};

class caller {
 public:
  caller(const running_server& target, std::string_view request) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_port = htons(target.server.port());
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const timeval timeout = {wait_seconds_max, 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    REQUIRE(::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0);
    REQUIRE(::send(socket_, request.data(), request.size(), MSG_NOSIGNAL) > 0);
  }
  caller(const caller&) = delete;
  caller& operator=(const caller&) = delete;
  ~caller() { ::close(socket_); }

  // Reads until `part` has arrived, or else until the server closes the connection.
  std::string read(std::string_view part = {}) {
    std::array<char, 65'536> input = {};
    for (ssize_t bytes = 1; bytes > 0 && (part.empty() || count(part) == 0);) {
      bytes = ::recv(socket_, input.data(), input.size(), 0);
      REQUIRE(bytes >= 0);
      text_.append(input.data(), bytes);
    }
    return text_;
  }
  [[nodiscard]] int count(std::string_view part) const {
    int found = 0;
    for (auto at = text_.find(part); at != std::string::npos; at = text_.find(part, at + 1)) {
      ++found;
    }
    return found;
  }

 private:
  int socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string text_;
};

observe::stream_event event_of(std::string text) {
  return std::make_shared<const std::string>(std::move(text));
}

TEST_CASE("observe/http_server: each response has a date, and HEAD, 204 and 304 have no body") {
  const running_server running;

  caller client(running,
                "HEAD /200 HTTP/1.1\r\nHost: a\r\nIf-None-Match: x\r\n\r\n"
                "GET /204 HTTP/1.1\r\nHost: a\r\n\r\nGET /304 HTTP/1.1\r\nHost: a\r\n\r\n"
                "GET /200 HTTP/1.0\r\nIf-None-Match: y\r\nIf-None-Match: z\r\n\r\n");

  CHECK(client.read().ends_with("\r\n\r\n<y, z>"));
  CHECK(client.count("<") == 1);
  CHECK(client.count("Content-Length") == 2);
  CHECK(client.count("\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\n") == 4);
}

TEST_CASE("observe/http_server: an exception of the service closes only its connection") {
  const running_server running;

  CHECK(caller(running, "GET /throw HTTP/1.0\r\n\r\n").read().empty());
  CHECK(caller(running, "GET /200 HTTP/1.0\r\n\r\n").read().ends_with("<>"));
}

TEST_CASE("observe/http_server: a reply that exceeds the whole budget is not offered a retry") {
  const running_server running;

  CHECK(caller(running, "GET /huge HTTP/1.0\r\n\r\n").read().starts_with("HTTP/1.1 500 "));
  CHECK(caller(running, "POST /huge HTTP/1.0\r\n\r\n").read().starts_with("HTTP/1.1 500 "));
}

TEST_CASE("observe/http_server: a drain ends a stream with its last event and chunk") {
  running_server running;
  caller client(running, "GET /events HTTP/1.1\r\nHost: a\r\n\r\n");

  await_value(running.service->stream).push(event_of("data: 1\n\n"));
  running.threads.run_and_wait([&] { running.server.drain(duration::seconds(0), nullptr); });

  CHECK(client.read().ends_with("\r\n\r\nd\r\nretry: 1000\n\n\r\n9\r\ndata: 1\n\n\r\n0\r\n\r\n"));
}

TEST_CASE("observe/http_server: a slow reader of HTTP/1.0 gets the newest event, without chunks") {
  running_server running;
  caller client(running, "GET /events HTTP/1.0\r\n\r\n");
  const http_responder stream = await_value(running.service->stream);
  stream.push(event_of(std::string(16'000'000, '#')));
  client.read("#");

  for (const char* const each : {"first", "second", "third"}) {
    stream.push(event_of(each));
    running.threads.run_and_wait([] {});
  }
  stream.respond({});

  CHECK(client.read().ends_with("#third"));
  CHECK(client.count("chunked") == 0);
}

TEST_CASE("observe/http_server: an event beyond the budget ends its stream") {
  const running_server running;
  caller client(running, "GET /events HTTP/1.0\r\n\r\n");

  await_value(running.service->stream)
      .push(event_of(std::string(observe::http_budget::event_bytes_max + 1, '#')));

  CHECK(client.read().ends_with("retry: 1000\n\n"));
}

TEST_CASE("observe/http_server: HEAD of a stream ends after the head") {
  const running_server running;

  caller client(running, "HEAD /events HTTP/1.1\r\nHost: a\r\n\r\n");

  CHECK(client.read().ends_with("X-Accel-Buffering: no\r\n\r\n"));
}

TEST_CASE("observe/http_server: a responder outlives its caller and its server") {
  auto running = std::make_unique<running_server>();
  caller(*running, "GET /events HTTP/1.0\r\n\r\n").read("retry");
  const http_responder stream = await_value(running->service->stream);
  const observe::stream_event event = event_of("late");

  await_value(running->service->first_closed);
  stream.push(event);
  running.reset();
  stream.push(event);
  stream.post([event] {});

  CHECK(event.use_count() == 1);
}

}  // namespace http_server_test
