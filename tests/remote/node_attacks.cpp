// Strangers and peers that attack a node over real sockets, while a well-behaved peer uses it.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <unordered_set>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <fcntl.h>
#include <malloc.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "casty/cluster.hpp"
#include "cluster/socket_platform.hpp"
#include "net/transport/network_thread.hpp"
#include "remote/opcodes.hpp"
#include "support/descriptor_limit.hpp"
#include "support/name_server.hpp"
#include "support/odd_peer.hpp"
#include "support/resident_bytes.hpp"
#include "support/tls_node.hpp"
#include "support/two_nodes.hpp"

namespace {

using casty::remote::opcode;
using casty::remote::write_opcode;
using casty::wire::byte_buffer;
using namespace support;
using steady = std::chrono::steady_clock;

struct Keys {
  std::unordered_set<std::uint64_t> keys;
};
struct Update {
  std::string text;
};
// Sends one update of 100 KB each millisecond.
struct Subscribe {
  actor_ref<Update> subscriber;
};
struct Publish {};
struct Target : casty::protocol<Measure, Fill, Keys, Subscribe, Publish> {};

casty::behavior<Target> target() {
  using Subscriber = std::optional<actor_ref<Update>>;
  return behaviors::with_state<Target>(
      Subscriber(),
      [](Subscriber&, const Measure& m) {
        m.reply_to.tell(m.text.size());
        return behaviors::same;
      },
      [](Subscriber&, const Fill& m) {
        m.reply_to.tell(std::string(m.bytes, 'x'));
        return behaviors::same;
      },
      behaviors::ignore<Keys>,
      [](casty::actor_context<Target>& ctx, Subscriber& subscriber, const Subscribe& m) {
        subscriber = m.subscriber;
        ctx.timers().every("publish", Publish{}, duration::milliseconds(1));
        return behaviors::same;
      },
      [](Subscriber& subscriber, Publish) {
        subscriber->tell(Update{std::string(100'000, 'x')});
        return behaviors::same;
      });
}

casty::cluster_options options_of_node() {
  return {.name = "bank", .secret = "sesame", .workers = 1, .log = casty::log_level::off};
}

class node_with_name_server : public casty::clustered_actor_system {
 public:
  node_with_name_server(const casty::cluster_options& options, const casty::logger& log,
                        const name_server& names)
      : clustered_actor_system(
            options, casty::platform{},
            std::make_unique<casty::cluster::socket_platform>(log, options, names.look_up())) {}
};

// Replaces stderr by a pipe that is full, and that nobody reads.
class blocked_stderr {
 public:
  blocked_stderr() {
    REQUIRE(::pipe(ends_) == 0);
    const std::string filling(static_cast<std::size_t>(::fcntl(ends_[1], F_GETPIPE_SZ)), ' ');
    REQUIRE(::write(ends_[1], filling.data(), filling.size()) > 0);
    ::dup2(ends_[1], STDERR_FILENO);
  }
  blocked_stderr(const blocked_stderr&) = delete;
  blocked_stderr& operator=(const blocked_stderr&) = delete;
  ~blocked_stderr() {
    ::dup2(original_, STDERR_FILENO);
    for (const int each : {original_, ends_[0], ends_[1]}) {
      ::close(each);
    }
  }

 private:
  int original_ = ::dup(STDERR_FILENO);
  int ends_[2] = {};
};

double seconds_since(steady::time_point begin) {
  return std::chrono::duration<double>(steady::now() - begin).count();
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

// Connects from 127.0.0.9, which counts as another host.
int connect_to(const std::string& address) {
  const std::size_t colon = address.find(':');
  sockaddr_in to = {};
  to.sin_family = AF_INET;
  to.sin_port = htons(static_cast<std::uint16_t>(std::stoul(address.substr(colon + 1))));
  REQUIRE(::inet_pton(AF_INET, address.substr(0, colon).c_str(), &to.sin_addr) == 1);
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  REQUIRE(socket >= 0);
  sockaddr_in from = {};
  from.sin_family = AF_INET;
  from.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 8);
  const int enabled = 1;
  ::setsockopt(socket, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &enabled, sizeof(enabled));
  REQUIRE(::bind(socket, reinterpret_cast<const sockaddr*>(&from), sizeof(from)) == 0);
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
  // Sends a message, and neither reads nor acknowledges anything after the first reply.
  void send_and_freeze(const byte_buffer& message) {
    peer_.got.clear();
    REQUIRE(peer_.send(address_, text_of(message.view())));
    while (peer_.got.empty()) {
      network_.run_for(duration::milliseconds(1));
    }
    ends_.wait(false);
  }
  [[nodiscard]] std::uint64_t incarnation_of_node() {
    if (target_ == 0) {
      look_up();
    }
    return peer_.runs.at(address_);
  }
  // Begins a message to the target on the node.
  void begin_request(byte_buffer& to, std::uint64_t fingerprint, std::uint64_t fields = 2) {
    write_opcode(to, opcode::tell);
    to.append_number(incarnation_of_node());
    to.append_varint(target_);
    to.append_number(fingerprint);
    to.append_varint(fields);
  }
  [[nodiscard]] const std::string& own_address() const noexcept { return own_; }

 private:
  void look_up() {
    byte_buffer request;
    write_opcode(request, opcode::lookup);
    request.append_varint(1);
    casty::remote::write_text(request, "/user/target");
    casty::remote::write_text(request, wire::detail::descriptor_of<Target>().name);
    request.append_varint(1);
    request.append_number(wire::fingerprint_of<Measure>);
    REQUIRE(peer_.send(address_, text_of(request.view())));
    while (peer_.got[address_].empty()) {
      network_.run_for(duration::milliseconds(1));
    }
    wire::byte_reader reader(bytes_of(peer_.got[address_].back()).subspan(1));
    (void)reader.read_number<std::uint64_t>();
    REQUIRE(reader.read_varint() == 1);
    target_ = reader.read_varint();
  }

  std::string address_;
  const std::atomic<bool>& ends_;
  casty::net::tcp_transport network_;
  std::string own_ = (network_.bind("127.0.0.1:0"), network_.listens_at());
  net_node peer_{network_, own_, 1};
  std::uint64_t target_ = 0;
};

struct attack {
  std::string name;
  std::size_t mebibytes_max;  // of additional memory, including that of the attacker
  // Returns the number of its messages or connections.
  std::function<std::uint64_t(const std::string& address, const std::atomic<bool>& ends)> run;
  std::uint64_t count_min = 100;
  casty::cluster_options options = options_of_node();
};

// Runs the attack on a node, and measures what it costs other peers. False if it disturbs them.
bool withstands_once(const attack& attack) {
  const descriptor_limit usual_limit(1024);
  const name_server silent;
  casty::clustered_actor_system friendly(attack.options);
  node_with_name_server attacked(attack.options, friendly.log(), silent);
  attacked.spawn(scale(), "scale");
  // A peer can keep any actor busy with valid requests, so the attacker does not get the same one.
  attacked.spawn(target(), "target", {.dispatcher = casty::dispatcher::blocking});
  const auto found = friendly.lookup<Scale>("/user/scale", attacked.address()).wait().value();
  const double usual = median_ask(friendly, found);
  ::malloc_trim(0);  // otherwise the attack reuses the memory of the one before
  const std::size_t memory = resident_bytes();

  std::atomic<bool> ends = false;
  std::uint64_t count = 0;
  std::thread attacker([&] {
    be_generous();
    count = attack.run(attacked.address(), ends);
  });
  const double during = median_ask(friendly, found);
  const auto begin = steady::now();
  casty::clustered_actor_system late(attack.options);
  CHECK(late.lookup<Scale>("/user/scale", attacked.address()).wait().has_value());
  const double connected = seconds_since(begin);
  const std::size_t grown = (std::max(memory, resident_bytes()) - memory) >> 20;
  ends = true;
  ends.notify_all();
  attacker.join();

  MESSAGE(attack.name << ", " << count << " times: an ask takes " << during * 1e6
                      << " us instead of " << usual * 1e6 << "; a new peer is connected after "
                      << connected * 1e3 << " ms; " << grown << " MiB more memory");
  CHECK(grown < attack.mebibytes_max);
  return count >= attack.count_min && during <= 2 * usual && connected < 1;
}

// Other programs may disturb the peer as well, so a busy machine may need more than one attempt.
void withstands(const attack& attack) {
  CAPTURE(attack.name);
  bool is_undisturbed = false;
  for (int each = 0; each < 10 && !is_undisturbed; ++each) {
    is_undisturbed = withstands_once(attack);
  }
  CHECK(is_undisturbed);
}

attack callers(const std::string& name, const std::string& first_bytes) {
  return {name, 50, [first_bytes](const std::string& address, const std::atomic<bool>& ends) {
            return call_again_and_again(address, first_bytes, ends);
          }};
}

using message_writer = std::function<void(hostile_peer&, byte_buffer&, std::uint64_t number)>;

attack flood(const std::string& name, std::size_t mebibytes_max, const message_writer& write) {
  return {name, mebibytes_max, [write](const std::string& address, const std::atomic<bool>& ends) {
            hostile_peer peer(address, ends);
            return peer.flood(
                [&](byte_buffer& message, std::uint64_t number) { write(peer, message, number); });
          }};
}

// Completes handshakes as fast as possible, with new ports and wrong clocks, and then sends
// `bytes`.
attack changing_peers(const std::string& name, std::size_t mebibytes_max,
                      const std::string& bytes) {
  return {name, mebibytes_max,
          [bytes](const std::string& address, const std::atomic<bool>& ends) {
            casty::net::tcp_transport network;
            std::deque<odd_peer> peers;
            std::uint64_t count = 0;
            for (; !ends; ++count) {
              const casty::net::node_identity claimed{
                  "127.0.0.9:" + std::to_string(count % 500 + 1), UINT64_MAX - count};
              odd_peer& peer = peers.emplace_back(
                  casty::net::node_credentials{claimed, "bank", "sesame"}, true, bytes);
              const auto call =
                  network.connect(address, [&](auto made, auto) { peer.take(std::move(made)); });
              while (!ends && !peer.has_met()) {
                network.run_for(duration::nanoseconds(100'000));
              }
              if (peers.size() > 100) {
                peers.pop_front();
              }
            }
            return count;
          },
          10};
}

void write_ref(byte_buffer& to, const std::string& home, std::uint64_t number) {
  casty::remote::write_text(to, home);
  to.append_number(std::uint64_t{1});
  to.append_varint(number);
  casty::remote::write_text(to, "/user/asker");
}

// The node sends a reply to each ref. An empty home is the attacker itself.
attack refs(const std::string& name, std::string (*home_of)(std::uint64_t number)) {
  return flood(name, 1000,
               [home_of](hostile_peer& peer, byte_buffer& message, std::uint64_t number) {
                 peer.begin_request(message, wire::fingerprint_of<Measure>);
                 casty::remote::write_text(message, "text");
                 message.append_number(static_cast<std::uint8_t>(wire::detail::reply_kind::actor));
                 const std::string home = home_of(number);
                 write_ref(message, home.empty() ? peer.own_address() : home, number);
               });
}

TEST_CASE("remote/node: strangers that call again and again do not disturb a peer") {
  withstands(callers("silent callers", ""));
  withstands(callers("callers with another protocol", "GET / HTTP/1.1\r\n\r\n"));
}

TEST_CASE("remote/node: strangers that begin TLS handshakes do not disturb a peer") {
  node_certificates().make_node("ours", "local", "--host 127.0.0.1");
  const casty::net::tls_options files = node_certificates().of("ours", "local");
  attack handshakes = callers("TLS handshakes", first_words_in_tls());
  handshakes.options.tls =
      casty::tls_files{files.ca_file, files.certificate_file, files.key_file, ""};
  withstands(handshakes);
}

TEST_CASE("remote/node: strangers do not disturb a peer of a node whose stderr is full") {
  attack logged = callers("callers while stderr is full", std::string(4000, 'x'));
  logged.options.log = casty::log_level::warning;
  const blocked_stderr full;
  withstands(logged);
}

TEST_CASE("remote/node: a peer that floods the node does not disturb another one") {
  withstands(flood("lookups", 100, [](hostile_peer&, byte_buffer& message, std::uint64_t number) {
    write_opcode(message, opcode::lookup);
    message.append_varint(number);
    casty::remote::write_text(message, "/user/unknown" + std::to_string(number));
    casty::remote::write_text(message, "Scale");
    message.append_varint(0);
  }));
  withstands(flood("schemas", 200, [](hostile_peer&, byte_buffer& message, std::uint64_t number) {
    const std::string description = "Flood{i64," + std::to_string(number) + "}";
    write_opcode(message, opcode::schema);
    message.append_number(wire::fingerprint_of_text(description));
    casty::remote::write_text(message, "Flood");
    casty::remote::write_text(message, description);
  }));
  withstands(flood("forged replies", 100,
                   [](hostile_peer& peer, byte_buffer& message, std::uint64_t number) {
                     write_opcode(message, opcode::reply);
                     message.append_number(peer.incarnation_of_node());
                     message.append_varint(number);
                   }));
  withstands(flood(
      "large replies", 500, [](hostile_peer& peer, byte_buffer& message, std::uint64_t number) {
        peer.begin_request(message, wire::fingerprint_of<Fill>);
        message.append_number(std::uint32_t{1'000'000});
        message.append_number(static_cast<std::uint8_t>(wire::detail::reply_kind::ask));
        casty::remote::write_text(message, peer.own_address());
        message.append_number(std::uint64_t{1});
        message.append_varint(number);
      }));
}

TEST_CASE("remote/node: a peer that sends many refs does not disturb another one") {
  withstands(refs("refs", [](std::uint64_t) { return std::string(); }));
  withstands(refs("refs to 2,000 addresses", [](std::uint64_t number) {
    return "127.0.0.9:" + std::to_string(number % 2000 + 1);
  }));
  withstands(refs("refs to names without a reply", [](std::uint64_t number) {
    return std::to_string(number % 2000) + ".example:1";
  }));
}

TEST_CASE("remote/node: a peer that sends colliding keys does not disturb another one") {
  std::unordered_set<std::uint64_t> table;
  std::vector<std::uint64_t> keys;
  while (table.bucket_count() < 200'000) {  // these keys let the table grow to its final size
    table.insert(keys.emplace_back(keys.size()));
  }
  while (keys.size() < 200'000) {
    keys.push_back(keys.size() * table.bucket_count());
  }
  attack collisions =
      flood("colliding keys", 500, [&](hostile_peer& peer, byte_buffer& message, std::uint64_t) {
        peer.begin_request(message, wire::fingerprint_of<Keys>, 1);
        wire::encode(message, keys);
      });
  collisions.count_min = 10;
  withstands(collisions);
}

TEST_CASE("remote/node: peers that come and go do not disturb another one") {
  withstands(changing_peers("new ports and wrong clocks", 50, ""));
  withstands(changing_peers("incomplete frames", 1200,
                            std::string("\0\0\xff\0", 4) + std::string(3U << 20, 'x')));
}

TEST_CASE("remote/node: a frozen subscriber does not disturb another peer") {
  const auto subscribe = [](const std::string& address, const std::atomic<bool>& ends) {
    hostile_peer peer(address, ends);
    byte_buffer message;
    peer.begin_request(message, wire::fingerprint_of<Subscribe>, 1);
    write_ref(message, peer.own_address(), 1);
    peer.send_and_freeze(message);
    return std::uint64_t{1};
  };
  withstands({"a frozen subscriber", 300, subscribe, 1});
}

}  // namespace
