/// @file
/// The messages to one address on one lane. They are sent over a connection, and stored until they
/// are acknowledged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "casty/core/duration.hpp"
#include "casty/wire/bytes.hpp"
#include "net/peer/ack_delay.hpp"
#include "net/peer/endpoint.hpp"
#include "net/peer/handshake.hpp"
#include "net/peer/resend_buffer.hpp"
#include "net/transport/transport.hpp"

namespace casty::net {

class connection;

/// Uses the connection that the peer has opened, or opens its own.
class channel final {
 public:
  channel(endpoint& endpoint, std::string address, lane lane);
  channel(const channel&) = delete;
  channel& operator=(const channel&) = delete;
  ~channel() = default;

  [[nodiscard]] const std::string& address() const noexcept { return address_; }
  [[nodiscard]] lane used_lane() const noexcept { return lane_; }
  [[nodiscard]] std::uint64_t session() const noexcept { return session_; }
  [[nodiscard]] std::size_t unacknowledged_bytes() const noexcept {
    return unacknowledged_.bytes();
  }
  [[nodiscard]] const ack_delay& delay() const noexcept { return delay_; }
  [[nodiscard]] bool is_idle() const noexcept { return unacknowledged_.messages() == 0; }
  /// Its reason is empty while the channel is connected.
  [[nodiscard]] const link_problem& problem() const noexcept { return problem_; }

  /// Stores a message. `send` sends all stored messages.
  [[nodiscard]] bool put(byte_view message);
  void send();
  void send_best_effort(byte_view message);
  [[nodiscard]] lost_messages take_unacknowledged();
  /// Ends the channel, which then reports no more events.
  void shut();

  /// The peer has opened this connection. The channel takes it if it has none, or in place of a
  /// second connection between both nodes.
  void offer(connection& call);
  /// The peer has restarted. Messages to its earlier incarnation are lost, and later ones are for
  /// the new incarnation.
  void on_peer_restarted(std::uint64_t run);
  /// See `endpoint::add_chosen`.
  void on_chosen();

  // Called by its connection.
  void connected(const authenticated_peer& remote);
  void acknowledged(std::uint64_t received);
  void take(wire::byte_buffer& out, std::size_t bytes) { unacknowledged_.take(out, bytes); }
  void refused(const refusal& refusal);
  void broken(std::string_view reason);
  // Called by the limiter of attempts.
  void call_after(duration delay);

 private:
  void attach(connection& call);
  // False if the attempt must wait for others.
  [[nodiscard]] bool begin_attempt();
  void end_attempt();
  [[nodiscard]] duration handshake_timeout() const noexcept;
  [[nodiscard]] duration reconnect_delay_max() const noexcept;
  void call();
  void called(std::unique_ptr<stream> made, std::string_view reason);
  void reset_session(std::uint64_t run);
  void failed(std::string_view reason);
  void note_problem(std::string_view reason, bool is_refusal);
  void notify_drained();

  endpoint& endpoint_;
  std::string address_;
  lane lane_;
  std::uint64_t session_;
  resend_buffer unacknowledged_;
  ack_delay delay_;
  connection* connection_ = nullptr;
  attempt_limiter* limiter_ = nullptr;  // during an attempt, and while it waits
  std::optional<std::uint64_t> peer_;   // the incarnation of the peer, after the first handshake
  std::unique_ptr<operation> calling_;
  std::unique_ptr<operation> waiting_;
  duration wait_ = {};
  link_problem problem_;
  duration problem_at_ = {};
  bool has_refused_ = false;  // a message, because the buffer was full
  bool is_moving_ = false;    // to the peer's connection, which causes no events
  bool is_shut_ = false;
};

}  // namespace casty::net
