/// @file
/// The connections of one node to other nodes: sends messages to addresses, and reports received
/// ones.
///
/// For each peer and lane there is one connection, opened by the node that sends first. It
/// transports messages and acknowledgements in both directions. If two nodes connect to each other
/// at the same moment, there are two connections. After a connection breaks, the node reconnects
/// with growing delays, and continues with the first message that the peer has not received. Both
/// sides send a heartbeat about once a second. A side that receives nothing for 3.5 s closes the
/// connection, so a silent peer is noticed within 4 s.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/wire/bytes.hpp"
#include "net/peer/ack_tracker.hpp"
#include "net/peer/attempt_limiter.hpp"
#include "net/peer/handshake.hpp"
#include "net/peer/identity.hpp"
#include "net/peer/link_problem.hpp"
#include "net/peer/resend_buffer.hpp"
#include "net/transport/transport.hpp"

namespace casty::net {

struct endpoint_options {
  resend_limits resend = {};
  std::uint32_t frame_bytes_max = net::frame_bytes_max;
  duration handshake_timeout = duration::seconds(5);
  duration heartbeat_interval = duration::seconds(1);
  duration silence_timeout = duration::milliseconds(3500);
  /// The delay of acknowledgements, unless many messages have arrived.
  duration acknowledge_delay = duration::milliseconds(5);
  duration reconnect_delay_min = duration::milliseconds(50);
  duration reconnect_delay_max = duration::seconds(5);
  /// The control lane waits less: a cluster must find a restarted node before it elects a leader.
  duration control_reconnect_delay_max = duration::milliseconds(250);
  duration control_handshake_timeout = duration::seconds(1);
  /// The most incoming connections without a completed handshake. Beyond this number, one of them
  /// is closed: the oldest that has sent nothing, or else one of the host that has opened most.
  std::size_t pending_handshakes_max = 256;
  /// The most connections that authenticated peers on one host can open. All addresses of an IPv6
  /// network (/64) count as one host, and so do all nodes behind one NAT address.
  std::size_t connections_a_host_max = 4096;
  /// The most memory for incomplete frames from one host. The connection that exceeds it is closed.
  std::size_t frame_buffer_bytes_max = 1U << 30;
  /// The most concurrent attempts to connect to addresses where no peer was ever met. As many again
  /// may go to known peers.
  std::size_t attempts_max = 128;
  /// The most peers that the endpoint remembers. Beyond it, the one that has been disconnected for
  /// the longest time is forgotten. Connected peers never are.
  std::size_t known_peers_max = 10'000;
  /// The most unacknowledged bytes for all peers together. Beyond it, each peer still gets 64 KiB
  /// at a time.
  std::size_t unacknowledged_bytes_max = 1U << 30;
  /// The most connected clients. Each has up to two connections, which do not count for its host.
  std::size_t clients_max = 2000;
};

/// One session in which a peer sends messages on one lane. Number 0: it has not sent any.
struct peer_session {
  std::uint64_t incarnation = 0;  ///< of the peer
  std::uint64_t number = 0;
};

/// Messages that were not acknowledged when their peer was lost.
struct lost_messages {
  std::size_t unsent = 0;         ///< were never sent
  std::size_t unknown = 0;        ///< may have arrived
  std::uint64_t incarnation = 0;  ///< of the node that runs there now; 0: the node was forgotten
  resend_buffer messages = resend_buffer();  ///< begins with the unknown ones
  peer_session last = {};  ///< if the node was forgotten: the last session that it has begun
};

/// Receives the events of an endpoint. The handlers may call the endpoint, but not destroy it.
class endpoint_events {
 public:
  virtual void message(const node_identity& from, lane lane, byte_view bytes) = 0;
  /// A message from `send_best_effort`.
  virtual void best_effort_message(const node_identity& /*from*/, byte_view /*bytes*/) {}
  /// A peer is authenticated on a new connection, and may send messages.
  virtual void authenticated(const node_identity& /*peer*/, lane /*lane*/) {}
  /// `address` accepts messages again, after `send` has refused one.
  virtual void drained(const std::string& address, lane lane) = 0;
  /// A new incarnation runs at `address`, or the node was forgotten.
  virtual void lost(const std::string& address, lane lane, const lost_messages& losses) = 0;
  /// One side has refused the connection, and the node will try again. For an incoming connection
  /// without a completed handshake, the address is "a caller": it was refused, or it broke before.
  virtual void refused(const std::string& address, const refusal& refusal) = 0;
  /// Messages to `address` are sent from now on.
  virtual void connected(const std::string& address, lane lane) = 0;
  /// The connection to `address` broke, or an attempt to connect failed. Reported each time, and
  /// the node will try again.
  virtual void disconnected(const std::string& address, lane lane, std::string_view reason) = 0;

 protected:
  ~endpoint_events() = default;
};

class connection;
class channel;

/// @thread  The thread of its network.
class endpoint {
 public:
  endpoint(transport& transport, node_credentials terms, endpoint_events& events,
           const endpoint_options& options = {});
  endpoint(const endpoint&) = delete;
  endpoint& operator=(const endpoint&) = delete;
  ~endpoint();

  /// @throws  `casty::error` with unavailable.
  void listen(const std::string& address);

  /// Sends a message to the node that runs at `address`. The messages of one lane arrive in order,
  /// and at most once.
  ///
  /// @returns  False if the buffer is full. `drained` will follow.
  /// @throws   `casty::error` with bad_argument, if the message exceeds the limit, or the address
  ///           is not valid.
  [[nodiscard]] bool send(const std::string& address, lane lane, byte_view message);
  /// Sends many messages. Each one follows its length, 4 bytes in the byte order of this machine.
  ///
  /// @returns  The size of the accepted messages, which are the first ones, with their lengths.
  [[nodiscard]] std::size_t send_all(const std::string& address, lane lane, byte_view messages);
  /// Sends a message at most once, and never stores it for a later connection. The message is
  /// dropped if there is no connection, and this call opens one. It is also dropped while 1 MiB of
  /// earlier messages waits for the peer.
  void send_best_effort(const std::string& address, lane lane, byte_view message);
  /// Keeps a connection open until `forget`, so that the peer can send over it.
  void connect(const std::string& address, lane lane) { (void)channel_to(address, lane); }
  /// The time since the last connection of a peer has ended. Nothing while it is connected.
  [[nodiscard]] std::optional<duration> absence_of(const std::string& address) const;
  /// Like `give_up`, and drops all that is known about a peer, which must not be connected.
  void erase(const std::string& address);

  /// True if all messages are acknowledged.
  [[nodiscard]] bool is_idle() const noexcept;
  /// Each channel accepts one message of any size, also beyond `unacknowledged_bytes_max`. True if
  /// these messages have doubled the limit. The owner should then give up a peer.
  [[nodiscard]] bool is_overloaded() const noexcept {
    return unacknowledged_bytes_ / 2 > options_.unacknowledged_bytes_max;
  }
  [[nodiscard]] std::size_t unacknowledged_bytes_to(const std::string& address, lane lane) const;
  /// Of the members and chosen addresses to which this node tries to connect.
  [[nodiscard]] link_problems problems() const;
  /// See `ack_delay`.
  [[nodiscard]] duration delay_to(const std::string& address, lane lane);
  /// Drops all messages to this address, and closes the connections that they use. Reports only
  /// `lost`.
  void forget(const std::string& address);
  /// Does the same for one lane.
  void forget(const std::string& address, lane lane);

  /// Closes all connections to this address on one lane, and calls `forget`, which always reports
  /// `lost`.
  void give_up(const std::string& address, lane lane, std::string_view reason);

  /// The nodes that are connected, in any direction.
  ///
  /// @param lane  Only those on this lane, if it is given.
  [[nodiscard]] std::vector<node_identity> connected_peers(
      std::optional<lane> lane = std::nullopt) const;
  [[nodiscard]] bool is_connected(const node_identity& peer) const noexcept;

  /// The incarnation that has connected last from this address; 0 if there is none.
  [[nodiscard]] std::uint64_t last_incarnation(const std::string& address) const noexcept {
    const auto found = peers_.find(address);
    return found == peers_.end() ? 0 : found->second.incarnation;
  }

  /// True if a peer with this address has connected, or messages were sent to it, and it was not
  /// forgotten since.
  [[nodiscard]] bool is_known(const std::string& address) const noexcept {
    return peers_.contains(address) || channels_.contains({address, lane::user});
  }

  /// The host from which a connected peer has really connected: the peer chooses its address
  /// itself. Empty if the peer is not connected.
  [[nodiscard]] std::string source_of(const node_identity& peer) const;

  /// The program, or its cluster, has chosen this address. So attempts to connect to it need not
  /// wait for attempts to addresses that peers have sent.
  void add_chosen(const std::string& address);
  void remove_chosen(const std::string& address) { chosen_.erase(address); }

  /// The number of the session for messages to `address`; 0 if there is none.
  [[nodiscard]] std::uint64_t session_to(const std::string& address, lane lane) const noexcept;
  /// Whether the peer runs the release before this one. Known before its first message arrives.
  [[nodiscard]] bool is_of_previous_release(const std::string& address) const noexcept;

  // For channels and connections.
  [[nodiscard]] transport& used_transport() noexcept { return transport_; }
  [[nodiscard]] const node_credentials& credentials() const noexcept { return credentials_; }
  [[nodiscard]] const endpoint_options& options() const noexcept { return options_; }
  [[nodiscard]] endpoint_events& events() noexcept { return events_; }
  [[nodiscard]] nonce new_nonce();
  [[nodiscard]] std::uint64_t new_session() noexcept { return ++sessions_; }
  // True if the host has opened as many connections as it may.
  [[nodiscard]] bool is_at_limit(const std::string& host) const noexcept;
  [[nodiscard]] bool admits_client(const std::string& address) const;
  [[nodiscard]] connection& open(std::unique_ptr<stream> made, channel& carried);
  [[nodiscard]] attempt_limiter& attempts(bool is_known_peer) noexcept {
    return is_known_peer ? reconnects_ : attempts_;
  }
  // A frame buffer has changed its size. Returns the size of all buffers for this host.
  std::size_t count_frame_buffer(const std::string& host, std::size_t old_bytes,
                                 std::size_t new_bytes);
  [[nodiscard]] bool is_chosen(const std::string& address) const noexcept {
    return chosen_.contains(address);
  }
  // The unacknowledged bytes of all channels.
  [[nodiscard]] std::size_t& unacknowledged_bytes() noexcept { return unacknowledged_bytes_; }
  // The connection that the peer has opened, if no channel uses it; otherwise null.
  [[nodiscard]] connection* idle_inbound(const std::string& address, lane lane) const noexcept;
  // The incarnation of this node that is connected, if it is later than `peer`; otherwise 0.
  //
  // An incarnation is the time at which the node has started. If its clock was set back since, the
  // present incarnation is the earlier one, and is accepted when the other one has disconnected.
  [[nodiscard]] std::uint64_t later_connected(const node_identity& peer) const noexcept;
  // The acknowledgements for this peer, whose other incarnations have ended. Null if a later
  // session of the peer is known.
  [[nodiscard]] ack_tracker* accept_peer(connection& inbound, const authenticated_peer& remote);
  // If a channel waits for a connection to this peer, it uses this one.
  void on_inbound_connection(connection& call);
  void end(connection& gone, std::string_view reason);

  [[nodiscard]] std::size_t connections() const noexcept { return connections_.size(); }

 private:
  [[nodiscard]] channel& channel_to(const std::string& address, lane lane);

  struct known_peer {
    std::uint64_t incarnation = 0;
    ack_tracker acks[lanes] = {};
    std::uint64_t session[lanes] = {};  // of `acks`
    connection* inbound[lanes] = {};
    duration last_connected = {};
    bool is_of_previous_release = false;

    [[nodiscard]] bool is_connected() const noexcept;
  };

  void take_call(std::unique_ptr<stream> call);
  [[nodiscard]] const connection* least_likely_peer(const std::vector<const connection*>& callers);
  void forget_oldest_peer();
  void clear_later();

  transport& transport_;
  node_credentials credentials_;
  endpoint_events& events_;
  endpoint_options options_;
  attempt_limiter attempts_{options_.attempts_max};
  attempt_limiter reconnects_{options_.attempts_max};
  std::map<std::string, std::size_t> frame_buffer_bytes_;  // by host
  std::map<std::pair<std::string, lane>, std::unique_ptr<channel>> channels_;
  std::map<std::string, known_peer> peers_;             // peers that have sent messages, by address
  std::set<std::string> chosen_;                        // addresses, see `add_chosen`
  std::list<std::unique_ptr<connection>> connections_;  // the newest last
  std::list<std::unique_ptr<connection>> gone_;         // until their last event has returned
  std::list<std::unique_ptr<channel>> forgotten_;       // the same
  std::unique_ptr<operation> clearing_;
  std::unique_ptr<operation> listening_;
  std::uint64_t sessions_ = 0;
  std::size_t unacknowledged_bytes_ = 0;
};

}  // namespace casty::net
