#include "net/peer/channel.hpp"

#include <algorithm>
#include <utility>

#include "casty/core/error.hpp"
#include "net/peer/connection.hpp"
#include "net/peer/frame.hpp"
#include "net/transport/host_and_port.hpp"
#include "net/transport/tls_refusal.hpp"

namespace casty::net {

channel::channel(endpoint& endpoint, std::string address, lane lane)
    : endpoint_(endpoint),
      address_(std::move(address)),
      lane_(lane),
      session_(endpoint.new_session()),
      unacknowledged_(endpoint.options().resend) {
  (void)parts_of(address_);  // throws here, even if the first attempt must wait
  call();
}

bool channel::put(byte_view message) {
  if (message.size() + sizeof(std::uint64_t) + 1 > endpoint_.options().frame_bytes_max) {
    throw error(errc::bad_argument, "a message of " + std::to_string(message.size()) +
                                        " bytes exceeds the limit of frames");
  }
  // Peers that acknowledge nothing must not stop the messages to others.
  constexpr std::size_t own_bytes = 64U << 10;
  std::size_t& total = endpoint_.unacknowledged_bytes();
  const bool must_wait = total + message.size() > endpoint_.options().unacknowledged_bytes_max &&
                         unacknowledged_.messages() != 0 &&
                         unacknowledged_.bytes() + message.size() > own_bytes;
  if (must_wait || !unacknowledged_.put(message)) {
    has_refused_ = true;
    return false;
  }
  total += message.size();
  delay_.changed(unacknowledged_.messages(), endpoint_.used_transport());
  return true;
}

void channel::send() {
  if (connection_ != nullptr) {
    connection_->flush();
  }
}

void channel::send_best_effort(byte_view message) {
  if (connection_ != nullptr) {
    connection_->send_best_effort(message);
  }
}

duration channel::handshake_timeout() const noexcept {
  const endpoint_options& options = endpoint_.options();
  return lane_ == lane::control
             ? std::min(options.handshake_timeout, options.control_handshake_timeout)
             : options.handshake_timeout;
}

duration channel::reconnect_delay_max() const noexcept {
  const endpoint_options& options = endpoint_.options();
  return lane_ == lane::control
             ? std::min(options.reconnect_delay_max, options.control_reconnect_delay_max)
             : options.reconnect_delay_max;
}

lost_messages channel::take_unacknowledged() {
  endpoint_.unacknowledged_bytes() -= unacknowledged_.bytes();
  lost_messages lost{.unsent = unacknowledged_.messages() - unacknowledged_.sent(),
                     .unknown = unacknowledged_.sent()};
  lost.messages = std::exchange(unacknowledged_, resend_buffer(endpoint_.options().resend));
  delay_ = {};
  return lost;
}

void channel::shut() {
  is_shut_ = true;
  end_attempt();
  calling_.reset();
  waiting_.reset();
  if (connection_ != nullptr) {
    endpoint_.end(*connection_, {});
  }
}

// If each direction has its own connection, no acknowledgement can travel with a reply, also none
// of TCP. Only one of both nodes moves. For its peer, a move equals a resumption after a break.
// The other lanes stay, because they would lose best-effort messages.
void channel::offer(connection& call) {
  if (is_shut_) {
    return;
  }
  if (connection_ != nullptr) {
    const std::optional<authenticated_peer>& called_peer = connection_->peer();
    const std::optional<authenticated_peer>& caller = call.peer();
    if (lane_ != lane::user || endpoint_.credentials().self.address <= address_ ||
        !call.is_busy() || !called_peer || !caller || called_peer->peer != caller->peer) {
      return;
    }
    connection_->shut();  // first, so that the endpoint does not report a break
    endpoint_.end(*connection_, {});
    unacknowledged_.disconnected();
    is_moving_ = true;
  }
  attach(call);
}

void channel::attach(connection& call) {
  end_attempt();
  calling_.reset();
  waiting_.reset();
  connection_ = &call;
  call.carry(*this);
}

// Only peers can make this node call any number of addresses. Nodes that were met before have a
// limiter of their own, so that they do not wait for addresses where nobody listens.
bool channel::begin_attempt() {
  if (lane_ == lane::control || endpoint_.is_chosen(address_)) {
    return true;
  }
  if (limiter_ == nullptr) {
    limiter_ = &endpoint_.attempts(peer_ || endpoint_.last_incarnation(address_) != 0);
  }
  return limiter_->begin(*this);
}

void channel::end_attempt() {
  if (limiter_ != nullptr) {
    std::exchange(limiter_, nullptr)->end(*this);
  }
}

void channel::on_chosen() {
  if (limiter_ != nullptr && limiter_->stop_waiting(*this)) {
    call_after({});
  }
}

void channel::call_after(duration delay) {
  waiting_ = endpoint_.used_transport().after(delay, [this] { call(); });
}

void channel::call() {
  if (connection* const caller = endpoint_.idle_inbound(address_, lane_)) {
    attach(*caller);
    return;
  }
  if (is_client_address(address_)) {  // `offer` ends the wait
    waiting_ = endpoint_.used_transport().after(duration(), [this] {
      endpoint_.events().disconnected(address_, lane_, "the client is not connected");
    });
    return;
  }
  if (!begin_attempt()) {
    // Without a report, the node would keep the messages for as long as newer attempts go first.
    waiting_ = endpoint_.used_transport().after(handshake_timeout(), [this] {
      endpoint_.events().disconnected(address_, lane_,
                                      "too many attempts to connect are in progress");
    });
    return;
  }
  waiting_ = endpoint_.used_transport().after(handshake_timeout(), [this] {
    calling_.reset();
    failed("no reply to the connection request");
  });
  calling_ = endpoint_.used_transport().connect(
      address_, [this](std::unique_ptr<stream> made, std::string_view reason) {
        called(std::move(made), reason);
      });
}

void channel::called(std::unique_ptr<stream> made, std::string_view reason) {
  calling_.reset();
  waiting_.reset();
  if (made == nullptr) {
    failed(reason);
    return;
  }
  connection_ = &endpoint_.open(std::move(made), *this);
}

// A new incarnation of the node does not know the session of this channel, so it reports no
// received messages. If it reports some, they belong to another session, and this channel begins a
// new one.
void channel::connected(const authenticated_peer& remote) {
  end_attempt();
  if (peer_ && *peer_ != remote.peer.incarnation) {
    reset_session(remote.peer.incarnation);
  }
  peer_ = remote.peer.incarnation;
  const std::size_t earlier_bytes = unacknowledged_.bytes();
  const bool is_possible = unacknowledged_.connected(remote.received);
  endpoint_.unacknowledged_bytes() -= earlier_bytes - unacknowledged_.bytes();
  delay_.changed(unacknowledged_.messages(), endpoint_.used_transport());
  if (!is_possible) {
    session_ = endpoint_.new_session();
    // A member erases an absent client with its asks and refs, and cannot send a notice of that.
    reset_session(
        is_client_address(endpoint_.credentials().self.address) ? 0 : remote.peer.incarnation);
    throw error(errc::corrupt, "the peer claims to have received messages that were never sent");
  }
  wait_ = {};
  problem_ = {};
  if (!std::exchange(is_moving_, false) && !is_shut_) {
    endpoint_.events().connected(address_, lane_);
  }
  // The peer may have received all messages, although their acknowledgement was lost.
  notify_drained();
}

void channel::notify_drained() {
  if (!is_shut_ && std::exchange(has_refused_, false)) {
    endpoint_.events().drained(address_, lane_);
  }
}

void channel::acknowledged(std::uint64_t received) {
  const std::size_t earlier_bytes = unacknowledged_.bytes();
  const bool is_possible = unacknowledged_.acknowledged(received);
  endpoint_.unacknowledged_bytes() -= earlier_bytes - unacknowledged_.bytes();
  delay_.changed(unacknowledged_.messages(), endpoint_.used_transport());
  if (!is_possible) {
    throw error(errc::corrupt, "the peer acknowledges messages that were never sent");
  }
  notify_drained();
}

void channel::reset_session(std::uint64_t run) {
  lost_messages lost = take_unacknowledged();
  lost.incarnation = run;
  has_refused_ = false;
  endpoint_.events().lost(address_, lane_, lost);
}

void channel::on_peer_restarted(std::uint64_t run) {
  if (connection_ != nullptr && connection_->peer() &&
      connection_->peer()->peer.incarnation != run) {
    endpoint_.end(*connection_, "the node has restarted");
  }
  if (!is_shut_ && peer_ && *peer_ != run) {
    peer_ = run;
    reset_session(run);
  }
}

// With the other reasons, another program may have taken the address of a peer that is gone.
void channel::refused(const refusal& refusal) {
  const refusal_reason reason = refusal.reason;
  note_problem(refusal.detail,
               reason == refusal_reason::secret_expected ||
                   reason == refusal_reason::secret_wrong || reason == refusal_reason::not_named ||
                   reason == refusal_reason::version);
}

// Some attempts end before their refusal arrives, so a refusal outlasts other failures for a
// while. A closed port shows at once that the peer does not run.
void channel::note_problem(std::string_view reason, bool is_refusal) {
  constexpr duration refusal_lifetime = duration::seconds(10);
  constexpr std::size_t reason_bytes_max = 400;
  const duration now = endpoint_.used_transport().now();
  if (is_refusal || !problem_.is_refusal || reason == connection_refused ||
      now - problem_at_ >= refusal_lifetime) {
    problem_ = {std::string(reason.substr(0, reason_bytes_max)), is_refusal};
    problem_at_ = now;
  }
}

void channel::broken(std::string_view reason) {
  connection_ = nullptr;
  is_moving_ = false;
  unacknowledged_.disconnected();
  failed(reason);
}

// The delay doubles with each failure. A random part of up to a half is added, so that nodes that
// were cut off together do not reconnect together. There is no delay if the peer has connected in
// the meantime.
void channel::failed(std::string_view reason) {
  end_attempt();
  if (is_shut_) {
    return;
  }
  note_problem(reason, is_tls_refusal(reason));
  const duration wait_max = reconnect_delay_max();
  wait_ = std::clamp(wait_ + wait_, std::min(endpoint_.options().reconnect_delay_min, wait_max),
                     wait_max);
  const auto delay = static_cast<std::int64_t>(endpoint_.used_transport().random() %
                                               static_cast<std::uint64_t>(wait_.count() / 2 + 1));
  const bool has_inbound = endpoint_.idle_inbound(address_, lane_) != nullptr;
  waiting_ = endpoint_.used_transport().after(
      has_inbound ? duration() : wait_ + duration::nanoseconds(delay), [this] { call(); });
  endpoint_.events().disconnected(address_, lane_, reason);
}

}  // namespace casty::net
