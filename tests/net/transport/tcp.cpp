#include "net/transport/tcp.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "support/bytes.hpp"
#include "support/descriptor_limit.hpp"
#include "support/net_node.hpp"
#include "support/passing_transport.hpp"

namespace {

using casty::duration;
using casty::net::tcp_transport;
using support::bytes_of;
using support::net_node;

// Returns a free address. Only a listener can find a free port.
std::string new_address(tcp_transport& network) {
  const auto probe = network.listen("127.0.0.1:0", [](auto) {});
  return network.listens_at();
}

bool run_until(tcp_transport& network, const std::function<bool()>& done) {
  const duration end = network.now() + duration::seconds(30);
  while (!done() && network.now() < end) {
    network.run_for(duration::milliseconds(5));
  }
  return done();
}

TEST_CASE("net/transport/tcp: tasks from other threads run on the network's thread, in order") {
  tcp_transport network;
  constexpr int calls = 10'000;
  std::vector<int> ran[2];
  int ended = 0;
  {
    std::vector<std::jthread> threads;
    for (std::vector<int>& mine : ran) {
      threads.emplace_back([&network, &mine, &ended] {
        for (int count = 0; count < calls; ++count) {
          network.post([&mine, count] { mine.push_back(count); });
        }
        network.post([&network, &ended] {
          if (++ended == 2) {
            network.stop();
          }
        });
      });
    }
    network.run();
  }
  for (const std::vector<int>& each : ran) {
    REQUIRE(each.size() == calls);
    CHECK(std::ranges::is_sorted(each));
  }
}

TEST_CASE("net/transport/tcp: the recent boot time is behind by some milliseconds at most") {
  tcp_transport network;
  (void)network.recent_boot_time();
  const duration start = network.boot_time();
  CHECK(
      run_until(network, [&] { return network.boot_time() > start + duration::milliseconds(20); }));
  CHECK(network.recent_boot_time() > start);
  CHECK(network.recent_boot_time() <= network.boot_time());
}

// A peer that writes arbitrary bytes, and records when its connection is closed.
struct stranger final : casty::net::stream_events {
  stranger(tcp_transport& network, const std::string& to, std::string text)
      : words(std::move(text)) {
    calling =
        network.connect(to, [this](std::unique_ptr<casty::net::stream> made, std::string_view) {
          line = std::move(made);
          line->start(*this);
          line->write(bytes_of(words));
        });
  }
  void received(casty::byte_view) override {}
  void drained() override {}
  void closed(std::string_view) override { is_closed = true; }

  std::string words;
  std::unique_ptr<casty::net::operation> calling;
  std::unique_ptr<casty::net::stream> line;
  bool is_closed = false;
};

TEST_CASE(
    "net/transport/tcp: connections that send garbage are closed, and peers are still served") {
  tcp_transport network;
  const std::string address_a = new_address(network);
  const std::string address_b = new_address(network);
  net_node a(network, address_a);
  net_node b(network, address_b);
  b.at.listen(address_b);
  using namespace std::string_literals;
  std::vector<std::unique_ptr<stranger>> strangers;
  for (const std::string& words : {"GET / HTTP/1.1\r\nHost: x\r\n\r\n"s, "\xFF\xFF\xFF\xFF"s,
                                   "\0\0\0\0"s, "\x05\0\0\0\x06 abc"s, "\x02\0\0\0\x01\xFF"s,
                                   "\x16\x03\x01\x02\0\x01\0"s, "\x01\0\0\0\x08"s}) {
    strangers.push_back(std::make_unique<stranger>(network, address_b, words));
  }
  REQUIRE(a.send(address_b, "hello"));
  REQUIRE(run_until(network, [&] { return b.got[address_a].size() == 1; }));
  for (const auto& each : strangers) {
    CAPTURE(each->words);
    CHECK(run_until(network, [&] { return each->is_closed; }));
  }
  CHECK(b.at.connections() == 1);
}

// Records all bytes that are written to its streams.
class recording_network final : public support::passing_network {
 public:
  using passing_network::passing_network;
  std::string recorded;

 private:
  class line final : public support::passing_stream {
   public:
    line(std::string& recorded, std::unique_ptr<casty::net::stream> below)
        : passing_stream(std::move(below)), recorded_(recorded) {}
    void write(casty::byte_view bytes) override {
      recorded_ += support::text_of(bytes);
      passing_stream::write(bytes);
    }

   private:
    std::string& recorded_;
  };

  std::unique_ptr<casty::net::stream> over(std::unique_ptr<casty::net::stream> below) override {
    return std::make_unique<line>(recorded, std::move(below));
  }
};

TEST_CASE(
    "net/transport/tcp: a replayed connection is refused, and the original peer is still served") {
  tcp_transport network;
  recording_network wire(network);
  const std::string address_a = new_address(network);
  const std::string address_b = new_address(network);
  net_node a(wire, address_a);
  net_node b(network, address_b);
  b.at.listen(address_b);
  REQUIRE(a.send(address_b, "pay 100"));
  REQUIRE(run_until(network, [&] { return b.got[address_a].size() == 1; }));
  REQUIRE(wire.recorded.find("pay 100") != std::string::npos);
  const stranger again(network, address_b, wire.recorded);
  CHECK(run_until(network, [&] { return again.is_closed; }));
  CHECK(b.reasons == std::vector{casty::net::refusal_reason::secret_wrong});
  REQUIRE(a.send(address_b, "pay 10"));
  CHECK(run_until(network, [&] { return b.got[address_a].size() == 2; }));
  CHECK(b.got[address_a] == std::vector<std::string>{"pay 100", "pay 10"});
}

TEST_CASE("net/transport/tcp: a bound port is reserved, and callers wait for the listener") {
  tcp_transport network;
  network.bind("127.0.0.1:0");
  const std::string bound = network.listens_at();
  tcp_transport other;
  CHECK_THROWS_AS(other.bind(bound), casty::error);
  const stranger early(network, bound, "hello");
  REQUIRE(run_until(network, [&] { return early.line != nullptr; }));

  int calls = 0;
  const auto listening = network.listen(bound, [&](auto) { ++calls; });

  CHECK(run_until(network, [&] { return calls == 1; }));
  CHECK(network.listens_at() == bound);
}

// A program that runs until this object is destroyed, and inherits what child processes inherit.
class running_child {
 public:
  running_child() {
    REQUIRE(::pipe2(ends_, O_CLOEXEC) == 0);
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, ends_[0], STDIN_FILENO);
    char name[] = "cat";
    char* const arguments[] = {name, nullptr};
    const int error = ::posix_spawnp(&child_, name, &actions, nullptr, arguments, environ);
    ::posix_spawn_file_actions_destroy(&actions);
    REQUIRE(error == 0);
  }
  running_child(const running_child&) = delete;
  running_child& operator=(const running_child&) = delete;
  ~running_child() {
    ::close(ends_[0]);
    ::close(ends_[1]);
    ::waitpid(child_, nullptr, 0);
  }

 private:
  int ends_[2] = {};
  pid_t child_ = 0;
};

TEST_CASE("net/transport/tcp: child processes inherit neither the port nor connections") {
  auto node = std::make_optional<tcp_transport>();
  std::unique_ptr<casty::net::stream> accepted;
  auto listening = node->listen("127.0.0.1:0", [&](auto call) { accepted = std::move(call); });
  const std::string address = node->listens_at();
  tcp_transport other;
  const stranger caller(other, address, "hello");
  REQUIRE(run_until(other, [&] {
    node->run_for(duration::milliseconds(1));
    return accepted != nullptr && caller.line != nullptr;
  }));

  const running_child child;
  accepted.reset();
  listening.reset();
  node.reset();

  CHECK(run_until(other, [&] { return caller.is_closed; }));
  CHECK_NOTHROW(other.bind(address));
}

TEST_CASE("net/transport/tcp: without file descriptors, callers wait, and the reason is reported") {
  std::vector<std::string> reports;
  tcp_transport network({},
                        {.report = [&](std::string_view reason) { reports.emplace_back(reason); }});
  int calls = 0;
  const auto listening = network.listen("127.0.0.1:0", [&](auto) { ++calls; });
  tcp_transport other;
  const stranger caller(other, network.listens_at(), "hello");
  REQUIRE(run_until(other, [&] { return caller.line != nullptr; }));
  const std::string expected = "this process has no file descriptor left; the limit is `ulimit -n`";
  {
    const support::descriptor_limit none(0);
    CHECK(run_until(network, [&] { return !reports.empty(); }));
    std::string reason;
    const auto call =
        network.connect("127.0.0.1:1", [&](auto, std::string_view text) { reason = text; });
    CHECK(run_until(network, [&] { return !reason.empty(); }));
    CHECK(reason == expected);
    CHECK(calls == 0);
  }
  CHECK(run_until(network, [&] { return calls == 1; }));
  CHECK(reports == std::vector{expected});
}

TEST_CASE("net/transport/tcp: listen throws for an invalid or occupied address") {
  tcp_transport network;
  for (const char* bad : {"127.0.0.1", ":1", "127.0.0.1:", "", "no-such-host.invalid:1",
                          "192.0.2.1:1", "127.0.0.1:port"}) {
    CAPTURE(bad);
    CHECK_THROWS_AS((void)network.listen(bad, [](auto) {}), casty::error);
  }
  const auto first = network.listen("127.0.0.1:0", [](auto) {});
  CHECK_THROWS_AS((void)network.listen(network.listens_at(), [](auto) {}), casty::error);
}

}  // namespace
