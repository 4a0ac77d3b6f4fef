/// @file
/// Strangers and peers that attack a node over the loopback, while a well-behaved peer uses it.
/// tests/remote/node_attacks.cpp checks the behavior, and bench/cluster/attacks.cpp the delays.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <fcntl.h>
#include <malloc.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "casty/cluster.hpp"
#include "cluster/node/socket_platform.hpp"
#include "net/transport/network_thread.hpp"
#include "remote/opcodes.hpp"
#include "support/name_server.hpp"
#include "support/odd_peer.hpp"
#include "support/resident_bytes.hpp"
#include "support/tls_node.hpp"

namespace attacks {

namespace behaviors = casty::behaviors;
namespace wire = casty::wire;
using casty::actor_ref;
using casty::duration;
using casty::remote::opcode;
using casty::remote::write_opcode;
using casty::wire::byte_buffer;
using support::bytes_of;
using support::text_of;

/// The usual limit of a process. The caller sets it.
inline constexpr rlim_t open_files_max = 1024;

inline void require(bool holds, const char* failure) {
  if (!holds) {
    throw std::runtime_error(failure);
  }
}

struct Measure {
  std::string text;
  casty::reply_to<std::uint64_t> reply_to;
};
struct Fill {
  std::uint32_t bytes;
  casty::reply_to<std::string> reply_to;
};
struct Keys {
  std::unordered_set<std::uint64_t> keys;
};
struct Update {
  std::string text;
};
// Sends 1,500 updates of 100 KB, one each millisecond.
struct Subscribe {
  actor_ref<Update> subscriber;
};
struct Publish {};
struct Target : casty::protocol<Measure, Fill, Keys, Subscribe, Publish> {};

struct subscription {
  std::optional<actor_ref<Update>> subscriber;
  int updates_left = 1500;
};

inline casty::behavior<Target> target() {
  return behaviors::with_state<Target>(
      subscription(),
      [](subscription&, const Measure& m) {
        m.reply_to.tell(m.text.size());
        return behaviors::same;
      },
      [](subscription&, const Fill& m) {
        m.reply_to.tell(std::string(m.bytes, 'x'));
        return behaviors::same;
      },
      behaviors::ignore<Keys>,
      [](casty::actor_context<Target>& ctx, subscription& state, const Subscribe& m) {
        state.subscriber = m.subscriber;
        ctx.timers().every("publish", Publish{}, duration::milliseconds(1));
        return behaviors::same;
      },
      [](subscription& state, Publish) {
        if (state.subscriber && state.updates_left-- > 0) {
          state.subscriber->tell(Update{std::string(100'000, 'x')});
        }
        return behaviors::same;
      });
}

class node_with_name_server : public casty::clustered_actor_system {
 public:
  node_with_name_server(const casty::cluster_options& options, const casty::logger& log,
                        const support::name_server& names)
      : clustered_actor_system(
            options, casty::platform{},
            std::make_unique<casty::cluster::socket_platform>(log, options, names.look_up())) {}
};

// Replaces stderr by a pipe that is full, and that nobody reads.
class blocked_stderr {
 public:
  blocked_stderr() {
    require(::pipe(ends_.data()) == 0, "cannot open a pipe");
    const std::string filling(static_cast<std::size_t>(::fcntl(ends_[1], F_GETPIPE_SZ)), ' ');
    require(::write(ends_[1], filling.data(), filling.size()) > 0, "cannot fill the pipe");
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
  std::array<int, 2> ends_ = {};
};

/// Shared between the attacker's thread and its caller.
struct progress {
  std::atomic<bool> ends = false;
  std::atomic<std::uint64_t> count = 0;  ///< of messages or connections
};

// Connects from 127.0.0.9, which counts as another host.
inline int connect_to(const std::string& address) {
  const std::size_t colon = address.find(':');
  sockaddr_in to = {};
  to.sin_family = AF_INET;
  to.sin_port = htons(static_cast<std::uint16_t>(std::stoul(address.substr(colon + 1))));
  require(::inet_pton(AF_INET, address.substr(0, colon).c_str(), &to.sin_addr) == 1,
          "the address is not valid");
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  require(socket >= 0, "cannot open a socket");
  sockaddr_in from = {};
  from.sin_family = AF_INET;
  from.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 8);
  const int enabled = 1;
  ::setsockopt(socket, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &enabled, sizeof(enabled));
  require(::bind(socket, reinterpret_cast<const sockaddr*>(&from), sizeof(from)) == 0,
          "cannot bind a socket");
  if (::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof(to)) != 0) {
    ::close(socket);
    return -1;
  }
  return socket;
}

// Opens connections as fast as possible, sends `first_bytes` over each, and closes the oldest ones.
inline void call_again_and_again(const std::string& address, const std::string& first_bytes,
                                 progress& shared) {
  std::vector<int> open(400, -1);
  for (; !shared.ends; ++shared.count) {
    int& oldest = open[shared.count % open.size()];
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
}

// A peer that knows the secret. It sends messages as fast as the node takes them.
class hostile_peer {
 public:
  hostile_peer(std::string address, progress& shared)
      : address_(std::move(address)), progress_(shared) {
    peer_.at.listen(own_);
  }

  void flood(const std::function<void(byte_buffer& message, std::uint64_t number)>& write) {
    byte_buffer message;
    for (; !progress_.ends; network_.run_for(duration::milliseconds(1))) {
      do {
        message.clear();
        write(message, ++progress_.count);
      } while (!progress_.ends && peer_.send(address_, text_of(message.view())));
      peer_.got.clear();
    }
  }
  // Sends a message, and neither reads nor acknowledges anything after the first reply.
  void send_and_freeze(const byte_buffer& message) {
    peer_.got.clear();
    require(peer_.send(address_, text_of(message.view())), "cannot send a message");
    while (peer_.got.empty()) {
      network_.run_for(duration::milliseconds(1));
    }
    ++progress_.count;
    progress_.ends.wait(false);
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
    require(peer_.send(address_, text_of(request.view())), "cannot send a lookup");
    while (peer_.got[address_].empty()) {
      network_.run_for(duration::milliseconds(1));
    }
    wire::byte_reader reader(bytes_of(peer_.got[address_].back()).subspan(1));
    (void)reader.read_number<std::uint64_t>();
    require(reader.read_varint() == 1, "the lookup has failed");
    target_ = reader.read_varint();
  }

  std::string address_;
  progress& progress_;
  casty::net::tcp_transport network_;
  std::string own_ = (network_.bind("127.0.0.1:0"), network_.listens_at());
  support::net_node peer_{network_, own_, 1};
  std::uint64_t target_ = 0;
};

struct attack {
  std::size_t mebibytes_max;  ///< of additional memory, including the attacker's
  std::function<void(const std::string& address, progress& shared)> run;
  std::uint64_t count_min = 100;  ///< from this count on, the attack is under way
  casty::cluster_options options = {
      .name = "bank", .secret = "sesame", .workers = 1, .log = casty::log_level::off};
  bool fills_stderr = false;
};

/// A node, a well-behaved peer, and the thread of an attacker.
class attacked_node {
 public:
  explicit attacked_node(attack chosen)
      : attack_(std::move(chosen)),
        stderr_(attack_.fills_stderr ? std::make_unique<blocked_stderr>() : nullptr) {}
  attacked_node(const attacked_node&) = delete;
  attacked_node& operator=(const attacked_node&) = delete;
  ~attacked_node() {
    progress_.ends = true;
    progress_.ends.notify_all();
  }

  /// @param nice  The priority of the attacker's thread, as for nice(1).
  void begin_attack(int nice = 0) {
    ::malloc_trim(0);  // otherwise the attack reuses the memory of an earlier one
    memory_ = support::resident_bytes();
    attacker_ = std::async(std::launch::async, [this, nice] {
      (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), nice);
      attack_.run(node_.address(), progress_);
    });
  }
  /// @throws  The attacker's exception, if it has failed.
  [[nodiscard]] bool is_under_attack() {
    if (attacker_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
      attacker_.get();
    }
    return progress_.count >= attack_.count_min;
  }
  /// True if an ask of the well-behaved peer gets the right reply.
  [[nodiscard]] bool replies() {
    auto ask = peer_.ask<Measure>(found_, std::string("text")).within(timeout);
    return ask.wait().value_or(0) == 4;
  }
  /// @throws  `casty::error` if the first lookup of the new peer fails.
  [[nodiscard]] std::unique_ptr<casty::clustered_actor_system> connect_new_peer() {
    auto peer = std::make_unique<casty::clustered_actor_system>(attack_.options);
    (void)look_up(*peer);
    return peer;
  }
  [[nodiscard]] std::size_t grown_mebibytes() const {
    return (std::max(memory_, support::resident_bytes()) - memory_) >> 20;
  }

 private:
  static constexpr duration timeout = duration::seconds(60);

  // Returns the actor of the well-behaved peer.
  [[nodiscard]] actor_ref<Target> start_actors() {
    node_.spawn(target(), "friend");
    // A peer can keep any actor busy with valid requests, so the attacker gets another one.
    node_.spawn(target(), "target", {.dispatcher = casty::dispatcher::blocking});
    return look_up(peer_);
  }
  [[nodiscard]] actor_ref<Target> look_up(casty::clustered_actor_system& peer) const {
    return peer.lookup<Target>("/user/friend", node_.address()).within(timeout).get();
  }

  attack attack_;
  std::unique_ptr<blocked_stderr> stderr_;
  support::name_server silent_names_;
  casty::clustered_actor_system peer_{attack_.options};
  node_with_name_server node_{attack_.options, peer_.log(), silent_names_};
  actor_ref<Target> found_ = start_actors();
  std::size_t memory_ = 0;
  progress progress_;
  std::future<void> attacker_;  // its destructor waits for the thread
};

inline attack callers(const std::string& first_bytes) {
  return {50, [first_bytes](const std::string& address, progress& shared) {
            call_again_and_again(address, first_bytes, shared);
          }};
}
inline attack silent_callers() { return callers(""); }
inline attack other_protocol() { return callers("GET / HTTP/1.1\r\n\r\n"); }

inline attack tls_handshakes() {
  static const casty::net::tls_options files = [] {
    support::node_certificates().make_node("ours", "local", "--host 127.0.0.1");
    return support::node_certificates().of("ours", "local");
  }();
  attack handshakes = callers(support::first_words_in_tls());
  handshakes.options.tls =
      casty::tls_files{files.ca_file, files.certificate_file, files.key_file, ""};
  return handshakes;
}

inline attack full_stderr() {
  attack logged = callers(std::string(4000, 'x'));
  logged.options.log = casty::log_level::warning;
  logged.fills_stderr = true;
  return logged;
}

using message_writer = std::function<void(hostile_peer&, byte_buffer&, std::uint64_t number)>;

inline attack flood(std::size_t mebibytes_max, const message_writer& write) {
  return {mebibytes_max, [write](const std::string& address, progress& shared) {
            hostile_peer peer(address, shared);
            peer.flood(
                [&](byte_buffer& message, std::uint64_t number) { write(peer, message, number); });
          }};
}

inline attack lookups() {
  return flood(100, [](hostile_peer&, byte_buffer& message, std::uint64_t number) {
    write_opcode(message, opcode::lookup);
    message.append_varint(number);
    casty::remote::write_text(message, "/user/unknown" + std::to_string(number));
    casty::remote::write_text(message, "Target");
    message.append_varint(0);
  });
}

inline attack schemas() {
  return flood(200, [](hostile_peer&, byte_buffer& message, std::uint64_t number) {
    const std::string description = "Flood{i64," + std::to_string(number) + "}";
    write_opcode(message, opcode::schema);
    message.append_number(wire::fingerprint_of_text(description));
    casty::remote::write_text(message, "Flood");
    casty::remote::write_text(message, description);
  });
}

inline attack forged_replies() {
  return flood(100, [](hostile_peer& peer, byte_buffer& message, std::uint64_t number) {
    write_opcode(message, opcode::reply);
    message.append_number(peer.incarnation_of_node());
    message.append_varint(number);
  });
}

inline attack large_replies() {
  return flood(500, [](hostile_peer& peer, byte_buffer& message, std::uint64_t number) {
    peer.begin_request(message, wire::fingerprint_of<Fill>);
    message.append_number(std::uint32_t{1'000'000});
    message.append_number(static_cast<std::uint8_t>(wire::detail::reply_kind::ask));
    casty::remote::write_text(message, peer.own_address());
    message.append_number(std::uint64_t{1});
    message.append_varint(number);
  });
}

inline void write_ref(byte_buffer& to, const std::string& home, std::uint64_t number) {
  casty::remote::write_text(to, home);
  to.append_number(std::uint64_t{1});
  to.append_varint(number);
  casty::remote::write_text(to, "/user/asker");
}

// The node sends a reply to each ref. An empty home is the attacker itself.
inline attack refs(std::string (*home_of)(std::uint64_t number)) {
  return flood(1000, [home_of](hostile_peer& peer, byte_buffer& message, std::uint64_t number) {
    peer.begin_request(message, wire::fingerprint_of<Measure>);
    casty::remote::write_text(message, "text");
    message.append_number(static_cast<std::uint8_t>(wire::detail::reply_kind::actor));
    const std::string home = home_of(number);
    write_ref(message, home.empty() ? peer.own_address() : home, number);
  });
}

inline attack own_refs() {
  return refs([](std::uint64_t) { return std::string(); });
}
inline attack refs_to_addresses() {
  return refs(
      [](std::uint64_t number) { return "127.0.0.9:" + std::to_string(number % 2000 + 1); });
}
inline attack refs_to_silent_names() {
  return refs([](std::uint64_t number) { return std::to_string(number % 2000) + ".example:1"; });
}

inline attack colliding_keys() {
  std::unordered_set<std::uint64_t> table;
  std::vector<std::uint64_t> keys;
  while (table.bucket_count() < 200'000) {  // these keys let the table grow to its final size
    table.insert(keys.emplace_back(keys.size()));
  }
  while (keys.size() < 200'000) {
    keys.push_back(keys.size() * table.bucket_count());
  }
  attack collisions = flood(500, [keys](hostile_peer& peer, byte_buffer& message, std::uint64_t) {
    peer.begin_request(message, wire::fingerprint_of<Keys>, 1);
    wire::encode(message, keys);
  });
  collisions.count_min = 10;
  return collisions;
}

// Completes handshakes as fast as possible, with new ports and wrong clocks, and then sends
// `bytes`.
inline attack handshakes_then(std::size_t mebibytes_max, const std::string& bytes) {
  const auto run = [bytes](const std::string& address, progress& shared) {
    casty::net::tcp_transport network;
    std::deque<support::odd_peer> peers;
    for (; !shared.ends; ++shared.count) {
      const casty::net::node_identity claimed{"127.0.0.9:" + std::to_string(shared.count % 500 + 1),
                                              UINT64_MAX - shared.count};
      support::odd_peer& peer =
          peers.emplace_back(casty::net::node_credentials{claimed, "bank", "sesame"}, true, bytes);
      const auto call =
          network.connect(address, [&](auto made, auto) { peer.take(std::move(made)); });
      while (!shared.ends && !peer.has_met()) {
        network.run_for(duration::nanoseconds(100'000));
      }
      if (peers.size() > 100) {
        peers.pop_front();
      }
    }
  };
  return {mebibytes_max, run, 10};
}
inline attack changing_peers() { return handshakes_then(50, ""); }
inline attack incomplete_frames() {
  return handshakes_then(1200, std::string("\0\0\xff\0", 4) + std::string(3U << 20, 'x'));
}

inline attack frozen_subscriber() {
  const auto subscribe = [](const std::string& address, progress& shared) {
    hostile_peer peer(address, shared);
    byte_buffer message;
    peer.begin_request(message, wire::fingerprint_of<Subscribe>, 1);
    write_ref(message, peer.own_address(), 1);
    peer.send_and_freeze(message);
  };
  return {300, subscribe, 1};
}

}  // namespace attacks
