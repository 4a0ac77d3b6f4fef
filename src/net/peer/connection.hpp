/// @file
/// One stream to a peer: the handshake, the messages of one lane in both directions, and
/// heartbeats.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "casty/wire/bytes.hpp"
#include "net/peer/ack_tracker.hpp"
#include "net/peer/frame.hpp"
#include "net/peer/handshake.hpp"
#include "net/transport/transport.hpp"

namespace casty::net {

class endpoint;
class channel;

/// The side that has opened the connection can send at once. The other side can send as well: it
/// announces its own session, and the peer replies with the last message that it has received.
class connection final : private stream_events {
 public:
  /// Accepts a connection from a peer.
  connection(endpoint& endpoint, std::unique_ptr<stream> call);
  /// Opens a connection to a peer, for the messages of a channel.
  connection(endpoint& endpoint, std::unique_ptr<stream> made, channel& carried);
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;
  ~connection() = default;

  /// The peer has connected, and is not authenticated yet.
  [[nodiscard]] bool is_handshaking() const noexcept { return called_.has_value(); }
  /// The peer has sent nothing since it connected, although peers send their first bytes at once.
  [[nodiscard]] bool is_silent() const;
  /// See `stream::source`.
  [[nodiscard]] const std::string& source() const noexcept { return source_; }
  /// The peer has opened this connection.
  [[nodiscard]] bool is_inbound() const noexcept { return is_inbound_; }
  /// The peer is authenticated, and no channel sends over this connection.
  [[nodiscard]] bool is_free() const noexcept { return is_known_ && channel_ == nullptr; }
  /// The peer has sent many messages, and the last one has just arrived on this connection.
  [[nodiscard]] bool is_busy() const noexcept;
  /// Empty until the peer is authenticated.
  [[nodiscard]] const std::optional<authenticated_peer>& peer() const noexcept { return peer_; }
  /// Empty until the peer has proven its identity, which precedes the end of the handshake.
  [[nodiscard]] std::string peer_address() const;
  /// Sends the messages of this channel, after the peer has reported the last message that it has
  /// received.
  void carry(channel& carried);
  /// Writes the waiting frames, unless a write is in progress.
  void flush();
  /// Drops the message if the peer is not authenticated, or too many bytes wait.
  void send_best_effort(byte_view message);
  /// Closes the connection for good.
  ///
  /// @returns  The channel that has used the connection, or null.
  channel* shut() noexcept;

 private:
  void received(byte_view bytes) override;
  void drained() override;
  void closed(std::string_view reason) override;

  void open();
  void check_frame_buffer();
  void check_timeouts();
  void fail(std::string_view reason);
  void become_known(const authenticated_peer& remote);
  // Sends the refusal, and waits a little until the peer closes. Closing at once could discard it.
  void refuse(const std::string& peer, const refusal& refusal);
  void refuse_tls();

  // These functions append frames to `out_`.
  void take(const frame& incoming);
  void check_host_limit() const;
  void take_from_called(const frame& incoming);
  void take_from_caller(const frame& incoming);
  void take_message(byte_view body);
  void take_acknowledgement(std::uint64_t received);
  void take_session(std::uint64_t session);
  void take_resumed(std::uint64_t received);
  void write_more();
  void end_acknowledge_delay();
  void acknowledge();

  endpoint& endpoint_;
  std::unique_ptr<stream> stream_;
  std::string source_;
  bool is_inbound_ = false;
  std::unique_ptr<operation> timer_;
  frame_reader reader_{handshake_bytes_max};
  std::size_t counted_buffer_bytes_ = 0;  // of `reader_`, towards the limit of the host
  wire::byte_buffer out_;
  wire::byte_buffer writing_;
  duration last_received_ = {};
  duration last_sent_ = {};
  duration last_asked_ = {};  // the last request that needs a reply in time
  bool is_writing_ = false;
  bool is_known_ = false;
  bool closes_ = false;
  bool ends_after_writing_ = false;

  // During the handshake.
  std::optional<dialer> calling_;
  std::optional<acceptor> called_;
  std::optional<authenticated_peer> peer_;

  channel* channel_ = nullptr;
  bool awaits_resumed_ = false;
  std::optional<std::uint64_t> held_acknowledgement_;  // until a long write has ended
  ack_tracker* acks_ = nullptr;                        // null while the peer sends nothing
  std::size_t owed_bytes_ = 0;                         // received, but not acknowledged yet
  std::unique_ptr<operation> acknowledging_;
  duration expects_write_until_ = {};  // that an acknowledgement can share
};

}  // namespace casty::net
