// Strangers and peers that attack a node over real sockets, while a well-behaved peer uses it.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "casty/cluster.hpp"
#include "net/transport/network_thread.hpp"
#include "remote/opcodes.hpp"
#include "support/two_nodes.hpp"

namespace {

using casty::remote::opcode;
using casty::remote::write_opcode;
using casty::wire::byte_buffer;
using namespace support;
using steady = std::chrono::steady_clock;

casty::cluster_options options_of_node() {
  return {.name = "bank", .secret = "sesame", .workers = 1, .log = casty::log_level::off};
}

double seconds_since(steady::time_point begin) {
  return std::chrono::duration<double>(steady::now() - begin).count();
}

std::size_t resident_mebibytes() {
  std::ifstream file("/proc/self/statm");
  std::size_t pages = 0;
  file >> pages >> pages;
  return pages * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)) >> 20;
}

double median_ask(casty::actor_system& friendly, const actor_ref<Scale>& scale) {
  std::vector<double> times;
  const auto begin = steady::now();
  while (seconds_since(begin) < 1) {
    const auto asked = steady::now();
    REQUIRE(friendly.ask<Measure>(scale, std::string("text")).wait().value() == 4);
    times.push_back(seconds_since(asked));
  }
  std::ranges::nth_element(times, times.begin() + static_cast<std::ptrdiff_t>(times.size() / 2));
  return times[times.size() / 2];
}

// The attacker runs on another machine in reality, so here it only gets the time that others leave.
void be_generous() { (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), 19); }

int connect_to(const std::string& address) {
  const std::size_t colon = address.find(':');
  sockaddr_in to = {};
  to.sin_family = AF_INET;
  to.sin_port = htons(static_cast<std::uint16_t>(std::stoul(address.substr(colon + 1))));
  REQUIRE(::inet_pton(AF_INET, address.substr(0, colon).c_str(), &to.sin_addr) == 1);
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  REQUIRE(socket >= 0);
  if (::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof(to)) != 0) {
    ::close(socket);
    return -1;
  }
  return socket;
}

// Opens connections as fast as possible, sends `first_bytes` over each, and closes the oldest ones.
// Returns their number.
std::uint64_t call_again_and_again(const std::string& address, const std::string& first_bytes,
                                   const std::atomic<bool>& ends) {
  std::vector<int> open(400, -1);
  std::uint64_t count = 0;
  for (; !ends; ++count) {
    int& oldest = open[count % open.size()];
    if (oldest >= 0) {
      ::close(oldest);
    }
    oldest = connect_to(address);
    if (oldest >= 0 && !first_bytes.empty()) {
      (void)::send(oldest, first_bytes.data(), first_bytes.size(), MSG_NOSIGNAL);
    }
  }
  for (const int each : open) {
    if (each >= 0) {
      ::close(each);
    }
  }
  return count;
}

// A peer that knows the secret. It sends messages as fast as the node takes them.
class hostile_peer {
 public:
  hostile_peer(std::string address, const std::atomic<bool>& ends)
      : address_(std::move(address)), ends_(ends) {
    peer_.at.listen(own_);
  }

  // Returns the number of messages.
  std::uint64_t flood(
      const std::function<void(byte_buffer& message, std::uint64_t number)>& write) {
    byte_buffer message;
    std::uint64_t number = 1;
    for (; !ends_; network_.run_for(duration::milliseconds(1))) {
      do {
        message.clear();
        write(message, number++);
      } while (!ends_ && peer_.send(address_, text_of(message.view())));
      peer_.got.clear();
    }
    return number;
  }
  [[nodiscard]] std::uint64_t incarnation_of_node() {
    if (scale_ == 0) {
      look_up();
    }
    return peer_.runs.at(address_);
  }
  // Begins a message to the scale of the node.
  void begin_request(byte_buffer& to, std::uint64_t fingerprint) {
    write_opcode(to, opcode::tell);
    to.append_number(incarnation_of_node());
    to.append_varint(scale_);
    to.append_number(fingerprint);
    to.append_varint(2);  // the number of fields
  }
  [[nodiscard]] const std::string& own_address() const noexcept { return own_; }

 private:
  void look_up() {
    byte_buffer request;
    write_opcode(request, opcode::lookup);
    request.append_varint(1);
    casty::remote::write_text(request, "/user/target");
    casty::remote::write_text(request, wire::detail::descriptor_of<Scale>().name);
    request.append_varint(1);
    request.append_number(wire::fingerprint_of<Measure>);
    REQUIRE(peer_.send(address_, text_of(request.view())));
    while (peer_.got[address_].empty()) {
      network_.run_for(duration::milliseconds(1));
    }
    wire::byte_reader reader(bytes_of(peer_.got[address_].back()).subspan(1));
    (void)reader.read_number<std::uint64_t>();
    REQUIRE(reader.read_varint() == 1);
    scale_ = reader.read_varint();
  }

  std::string address_;
  const std::atomic<bool>& ends_;
  casty::net::tcp_transport network_;
  std::string own_ = (network_.bind("127.0.0.1:0"), network_.listens_at());
  net_node peer_{network_, own_, 1};
  std::uint64_t scale_ = 0;
};

// An undisturbed ask takes some 0.05 ms. All nodes and the attacker share the processors here, so
// it may take longer during an attack than on a machine of its own.
constexpr double ask_seconds_max = 0.0005;
constexpr double slowdown_max = 8;

using attack =
    std::function<std::uint64_t(const std::string& address, const std::atomic<bool>& ends)>;

// Runs the attack on a node, and measures what it costs another peer. The attack returns the number
// of its messages or connections. Returns false if it disturbs the peer.
bool withstands_once(const std::string& name, const attack& attack, std::size_t mebibytes_max) {
  casty::clustered_actor_system attacked(options_of_node());
  attacked.spawn(scale(), "scale");
  // A peer can keep any actor busy with valid requests, so the attacker does not get the same one.
  attacked.spawn(scale(), "target", {.dispatcher = casty::dispatcher::blocking});
  casty::clustered_actor_system friendly(options_of_node());
  const auto found = friendly.lookup<Scale>("/user/scale", attacked.address()).wait().value();
  const double usual = median_ask(friendly, found);
  const std::size_t memory = resident_mebibytes();

  std::atomic<bool> ends = false;
  std::uint64_t attempts = 0;
  std::thread attacker([&] {
    be_generous();
    attempts = attack(attacked.address(), ends);
  });
  const double during = median_ask(friendly, found);
  const auto begin = steady::now();
  casty::clustered_actor_system late(options_of_node());
  CHECK(late.lookup<Scale>("/user/scale", attacked.address()).wait().has_value());
  const double connected = seconds_since(begin);
  const std::size_t grown = resident_mebibytes() - std::min(memory, resident_mebibytes());
  ends = true;
  attacker.join();

  MESSAGE(name << ", " << attempts << " times: an ask takes " << during * 1e6 << " us instead of "
               << usual * 1e6 << "; a new peer is connected after " << connected * 1e3 << " ms; "
               << grown << " MiB more memory");
  CHECK(grown < mebibytes_max);
  return attempts > 100 && during < std::max(ask_seconds_max, usual * slowdown_max) &&
         connected < 1;
}

// Other programs may disturb the peer as well, so a busy machine may need more than one attempt.
void withstands(const std::string& name, const attack& attack, std::size_t mebibytes_max) {
  CAPTURE(name);
  bool is_undisturbed = false;
  for (int each = 0; each < 5 && !is_undisturbed; ++each) {
    is_undisturbed = withstands_once(name, attack, mebibytes_max);
  }
  CHECK(is_undisturbed);
}

TEST_CASE("remote/node: strangers that call again and again do not disturb a peer") {
  for (const char* first_bytes : {"", "GET / HTTP/1.1\r\n\r\n"}) {
    withstands(
        *first_bytes == '\0' ? "silent callers" : "callers with another protocol",
        [first_bytes](const std::string& address, const std::atomic<bool>& ends) {
          return call_again_and_again(address, first_bytes, ends);
        },
        50);
  }
}

TEST_CASE("remote/node: a peer that floods the node does not disturb another one") {
  const auto flood = [](const char* name, std::size_t mebibytes_max, auto write) {
    withstands(
        name,
        [write](const std::string& address, const std::atomic<bool>& ends) {
          hostile_peer peer(address, ends);
          return peer.flood(
              [&](byte_buffer& message, std::uint64_t number) { write(peer, message, number); });
        },
        mebibytes_max);
  };
  flood("lookups", 100, [](hostile_peer&, byte_buffer& message, std::uint64_t number) {
    write_opcode(message, opcode::lookup);
    message.append_varint(number);
    casty::remote::write_text(message, "/user/unknown" + std::to_string(number));
    casty::remote::write_text(message, "Scale");
    message.append_varint(0);
  });
  flood("schemas", 200, [](hostile_peer&, byte_buffer& message, std::uint64_t number) {
    const std::string description = "Flood{i64," + std::to_string(number) + "}";
    write_opcode(message, opcode::schema);
    message.append_number(wire::fingerprint_of_text(description));
    casty::remote::write_text(message, "Flood");
    casty::remote::write_text(message, description);
  });
  flood("forged replies", 100, [](hostile_peer& peer, byte_buffer& message, std::uint64_t number) {
    write_opcode(message, opcode::reply);
    message.append_number(peer.incarnation_of_node());
    message.append_varint(number);
  });
  flood("refs", 1000, [](hostile_peer& peer, byte_buffer& message, std::uint64_t number) {
    peer.begin_request(message, wire::fingerprint_of<Measure>);
    casty::remote::write_text(message, "text");
    message.append_number(static_cast<std::uint8_t>(wire::detail::reply_kind::actor));
    casty::remote::write_text(message, peer.own_address());
    message.append_number(std::uint64_t{1});
    message.append_varint(number);
    casty::remote::write_text(message, "/user/asker");
  });
  flood("large replies", 500, [](hostile_peer& peer, byte_buffer& message, std::uint64_t number) {
    peer.begin_request(message, wire::fingerprint_of<Fill>);
    message.append_number(std::uint32_t{1'000'000});
    message.append_number(static_cast<std::uint8_t>(wire::detail::reply_kind::ask));
    casty::remote::write_text(message, peer.own_address());
    message.append_number(std::uint64_t{1});
    message.append_varint(number);
  });
}

}  // namespace
