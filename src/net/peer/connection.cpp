#include "net/peer/connection.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "casty/core/error.hpp"
#include "net/peer/channel.hpp"
#include "net/peer/endpoint.hpp"
#include "net/transport/tls_refusal.hpp"

namespace casty::net {

namespace {

// The most bytes that are passed to a stream at a time.
constexpr std::size_t write_bytes = 64U << 10;
// Memory that a connection keeps for the next write.
constexpr std::size_t kept_bytes_max = 1U << 20;
// With so many messages or bytes, acknowledgements are sent at once. Otherwise they are delayed.
constexpr std::uint64_t owed_messages_max = 1024;
constexpr std::size_t owed_bytes_max = 256U << 10;
// After an acknowledgement has shared a write, the next one waits so many times as long for one.
constexpr std::int64_t delays_for_write = 4;
// Best-effort messages that wait for the stream. Later ones would arrive too late to be useful.
constexpr std::size_t best_effort_bytes_max = 1U << 20;
// The time for the first bytes of a peer. They follow its connection request immediately.
constexpr duration first_bytes_timeout = duration::milliseconds(20);

// Checks the host of the peer with the authentication of the stream. Valid as long as the stream.
host_proof proof_of(const stream& stream) {
  return [&stream](const std::string& host) { return stream.is_named(host); };
}

// An alert or a handshake of TLS. As the length of a frame, these bytes exceed the limit of
// strangers.
bool begins_tls_record(byte_view bytes) noexcept {
  return bytes.size() >= 3 && (bytes[0] == std::byte{21} || bytes[0] == std::byte{22}) &&
         bytes[1] == std::byte{3} && bytes[2] != std::byte{0};
}

}  // namespace

connection::connection(endpoint& endpoint, std::unique_ptr<stream> call)
    : endpoint_(endpoint), stream_(std::move(call)), source_(stream_->source()), is_inbound_(true) {
  called_.emplace(endpoint.credentials(), endpoint.new_nonce(), proof_of(*stream_));
  open();
}

connection::connection(endpoint& endpoint, std::unique_ptr<stream> made, channel& carried)
    : endpoint_(endpoint),
      stream_(std::move(made)),
      source_(stream_->source()),
      channel_(&carried) {
  calling_.emplace(endpoint.credentials(), carried.used_lane(), carried.session(),
                   endpoint.new_nonce(), std::nullopt, proof_of(*stream_), carried.address());
  open();
  calling_->start(out_);
  flush();
}

bool connection::is_silent() const {
  return !stream_->has_received() &&
         endpoint_.used_transport().now() - last_asked_ >= first_bytes_timeout;
}

bool connection::is_busy() const noexcept {
  constexpr std::uint64_t messages_min = 64;
  return owed_bytes_ != 0 && acks_->received() >= messages_min;
}

std::string connection::peer_address() const {
  const std::optional<authenticated_peer>& remote = called_ ? called_->peer() : peer_;
  return remote ? remote->peer.address : std::string();
}

void connection::open() {
  last_asked_ = last_received_ = last_sent_ = endpoint_.used_transport().now();
  stream_->start(*this);
  check_timeouts();
}

channel* connection::shut() noexcept {
  if (counted_buffer_bytes_ != 0) {
    endpoint_.count_frame_buffer(source_, std::exchange(counted_buffer_bytes_, 0), 0);
  }
  acknowledging_.reset();
  timer_.reset();
  stream_.reset();
  return std::exchange(channel_, nullptr);
}

void connection::carry(channel& carried) {
  channel_ = &carried;
  awaits_resumed_ = true;
  last_asked_ = endpoint_.used_transport().now();
  append_frame(out_, frame_kind::session, carried.session());
  flush();
}

void connection::received(byte_view bytes) {
  if (closes_) {
    return;  // a refused peer must not fill the memory while the refusal is on its way
  }
  last_received_ = endpoint_.used_transport().now();
  if (!is_known_ && reader_.waiting() == 0 && begins_tls_record(bytes)) {
    refuse_tls();
    return;
  }
  try {
    reader_.feed(bytes);
    check_frame_buffer();
    while (stream_ != nullptr && !closes_) {
      const std::optional<frame> incoming = reader_.next();
      if (!incoming) {
        break;
      }
      take(*incoming);
    }
  } catch (const std::exception& failed) {  // also if there is no memory for a message
    fail(failed.what());
    return;
  }
  flush();
}

// Small buffers do not count, so that short messages always arrive.
void connection::check_frame_buffer() {
  const std::size_t bytes =
      reader_.capacity() > frame_reader::kept_bytes_max ? reader_.capacity() : 0;
  if (!is_known_ || bytes == counted_buffer_bytes_) {
    return;
  }
  const std::size_t limit = endpoint_.options().frame_buffer_bytes_max;
  if (endpoint_.count_frame_buffer(source_, std::exchange(counted_buffer_bytes_, bytes), bytes) >
      limit) {
    const std::string reason =
        "incomplete frames of its host take more than " + std::to_string(limit) + " bytes";
    endpoint_.events().refused(peer_->peer.address, {refusal_reason::broken, reason});
    throw error(errc::unavailable, reason);
  }
}

void connection::flush() {
  if (stream_ == nullptr || is_writing_) {
    return;
  }
  if (is_known_ && out_.size() < write_bytes) {
    write_more();
  }
  if (out_.size() == 0) {
    if (closes_ && !ends_after_writing_) {
      fail("the connection was refused");
    }
    return;
  }
  ends_after_writing_ = closes_;
  is_writing_ = true;
  last_sent_ = endpoint_.used_transport().now();
  std::swap(out_, writing_);
  out_.clear();
  stream_->write(writing_.view());
}

void connection::send_best_effort(byte_view message) {
  if (!is_known_ || closes_) {
    return;
  }
  // A client gets its part of the cluster state in one message.
  const std::size_t added = is_client_address(peer_->peer.address) ? 0 : message.size();
  if (out_.size() + added > best_effort_bytes_max) {
    return;
  }
  const std::size_t begin = begin_frame(out_, frame_kind::best_effort);
  out_.append(message.data(), message.size());
  end_frame(out_, begin, endpoint_.options().frame_bytes_max);
  flush();
}

void connection::drained() {
  is_writing_ = false;
  if (writing_.size() > kept_bytes_max) {
    writing_ = wire::byte_buffer();
  }
  if (held_acknowledgement_) {
    try {
      take_acknowledgement(*std::exchange(held_acknowledgement_, std::nullopt));
    } catch (const std::exception& failed) {
      fail(failed.what());
    }
  }
  flush();
}

void connection::closed(std::string_view reason) { fail(reason); }

void connection::fail(std::string_view reason) {
  const bool is_refused = calling_ && calling_->refused();
  const std::string kept(is_refused ? calling_->refused()->detail : reason);
  const bool is_handshake_broken = is_handshaking() && !closes_ && !called_->awaits_client();
  endpoint_.end(*this, kept);
  if (is_handshake_broken) {
    endpoint_.events().refused("a caller", {refusal_reason::broken, kept});
  }
}

// Checks the timeouts, and sends a heartbeat if nothing else was sent.
void connection::check_timeouts() {
  const endpoint_options& options = endpoint_.options();
  const duration now = endpoint_.used_transport().now();
  const bool is_asked = !is_known_ || awaits_resumed_;
  if (closes_ || (is_asked && now - last_asked_ >= options.handshake_timeout)) {
    fail("the handshake has timed out");
    return;
  }
  if (is_known_ && now - last_received_ >= options.silence_timeout) {
    fail("the peer is silent");
    return;
  }
  if (is_known_ && !is_writing_ && now - last_sent_ >= options.heartbeat_interval) {
    end_frame(out_, begin_frame(out_, frame_kind::heartbeat), options.frame_bytes_max);
    flush();
  }
  duration next = options.heartbeat_interval;
  if (is_known_) {
    next = std::min(next, last_received_ + options.silence_timeout - now);
    next = is_writing_ ? next : std::min(next, last_sent_ + options.heartbeat_interval - now);
  }
  timer_ = endpoint_.used_transport().after(next, [this] { check_timeouts(); });
}

void connection::take(const frame& incoming) {
  if (calling_) {
    take_from_called(incoming);
    return;
  }
  if (called_) {
    take_from_caller(incoming);
    return;
  }
  switch (incoming.kind) {
    case frame_kind::message:
      take_message(incoming.body);
      return;
    case frame_kind::acknowledgement:
      take_acknowledgement(number_in(incoming.body));
      return;
    case frame_kind::heartbeat:
      return;
    case frame_kind::best_effort:
      endpoint_.events().best_effort_message(peer_->peer, incoming.body);
      return;
    case frame_kind::session:
      take_session(number_in(incoming.body));
      return;
    case frame_kind::resumed:
      take_resumed(number_in(incoming.body));
      return;
    default:
      throw error(errc::corrupt, "an unexpected frame");
  }
}

void connection::check_host_limit() const {
  if (endpoint_.is_at_limit(source_)) {
    throw error(errc::unavailable, "its host " + source_ + " has " +
                                       std::to_string(endpoint_.options().connections_a_host_max) +
                                       " connections");
  }
}

void connection::take_from_called(const frame& incoming) {
  if (!calling_->take(incoming, out_)) {
    return;
  }
  if (calling_->refused()) {
    channel_->refused(*calling_->refused());
    refuse(channel_->address(), *calling_->refused());
    return;
  }
  if (!endpoint_.is_chosen(channel_->address())) {
    check_host_limit();
  }
  become_known(*calling_->peer());
  calling_.reset();
  channel_->connected(*peer_);
}

void connection::take_from_caller(const frame& incoming) {
  if (!called_->take(incoming, out_)) {
    return;
  }
  if (called_->awaits_client() && called_->refused()->reason == refusal_reason::other_node) {
    closes_ = true;  // the client calls the advertised address instead
    return;
  }
  if (called_->refused()) {
    refuse("a caller", *called_->refused());
    return;
  }
  const node_identity& peer = called_->peer()->peer;
  if (const std::uint64_t later = endpoint_.later_connected(peer); later != 0) {
    called_->refuse_for(later, out_);
    refuse(peer.address, *called_->refused());
    return;
  }
  if (!is_client_address(peer.address)) {
    check_host_limit();
  } else if (!endpoint_.admits_client(peer.address)) {
    called_->refuse_client(endpoint_.options().clients_max, out_);
    refuse(peer.address, *called_->refused());
    return;
  }
  acks_ = endpoint_.accept_peer(*this, *called_->peer());
  if (acks_ == nullptr) {
    throw error(errc::corrupt, "a later session of the peer is known");
  }
  called_->welcome(acks_->received(), out_);
  become_known(*called_->peer());
  called_.reset();
  endpoint_.on_inbound_connection(*this);
}

void connection::become_known(const authenticated_peer& remote) {
  peer_ = remote;
  is_known_ = true;
  if (stream_ != nullptr) {
    stream_->set_authenticated();
  }
  reader_.limit(endpoint_.options().frame_bytes_max);
}

void connection::refuse(const std::string& peer, const refusal& refusal) {
  closes_ = true;
  endpoint_.events().refused(peer, refusal);
}

// Any frame shows a caller that this node lacks TLS, and has not died in the handshake.
void connection::refuse_tls() {
  if (!is_inbound_) {
    fail(tls_refusal::peer_uses_tls);
    return;
  }
  append_frame(out_, frame_kind::refusal, 0);
  refuse("a caller", {refusal_reason::broken, tls_refusal::peer_uses_tls});
  flush();
}

void connection::take_message(byte_view body) {
  if (acks_ == nullptr) {
    throw error(errc::corrupt, "a message without a session");
  }
  owed_bytes_ += body.size();
  if (const std::optional<byte_view> message = acks_->take(body)) {
    endpoint_.events().message(peer_->peer, peer_->lane, *message);
  }
}

// A long message counts as unacknowledged until it is written. Otherwise a peer could acknowledge
// it without reading it, and its copy in `writing_` would count towards no limit.
void connection::take_acknowledgement(std::uint64_t received) {
  if (channel_ == nullptr || awaits_resumed_) {
    throw error(errc::corrupt, "the peer acknowledges messages that were never sent");
  }
  if (writing_.size() > kept_bytes_max) {
    held_acknowledgement_ = received;
  } else {
    channel_->acknowledged(received);
  }
}

void connection::take_session(std::uint64_t session) {
  if (acks_ != nullptr) {
    throw error(errc::corrupt, "a second session");
  }
  peer_->session = session;
  acks_ =
      endpoint_.later_connected(peer_->peer) == 0 ? endpoint_.accept_peer(*this, *peer_) : nullptr;
  if (acks_ == nullptr) {
    throw error(errc::corrupt, "a later incarnation or session of the peer is known");
  }
  append_frame(out_, frame_kind::resumed, acks_->received());
}

void connection::take_resumed(std::uint64_t received) {
  if (!std::exchange(awaits_resumed_, false)) {
    throw error(errc::corrupt, "the peer resumes a session that does not exist");
  }
  authenticated_peer remote = *peer_;
  remote.received = received;
  channel_->connected(remote);
}

// An acknowledgement travels with messages if it can. Alone, it costs a write here, and a
// wake-up of the peer.
void connection::write_more() {
  const std::size_t earlier_bytes = out_.size();
  if (channel_ != nullptr) {
    channel_->take(out_, write_bytes);
  }
  if (acks_ == nullptr || !acks_->owes(1)) {
    return;
  }
  const duration delay = endpoint_.options().acknowledge_delay;
  if (out_.size() != earlier_bytes) {
    expects_write_until_ = last_received_ + duration::nanoseconds(delay.count() * delays_for_write);
    acknowledge();
  } else if (acks_->owes(owed_messages_max) || owed_bytes_ >= owed_bytes_max) {
    acknowledge();
  } else if (acknowledging_ == nullptr) {
    transport& network = endpoint_.used_transport();
    acknowledging_ = network.after(std::max(delay, expects_write_until_ - network.now()),
                                   [this] { end_acknowledge_delay(); });
  }
}

// The timer stays set over many acknowledgements, which is cheaper than a timer for each.
void connection::end_acknowledge_delay() {
  acknowledging_.reset();
  if (is_free() && is_busy()) {
    endpoint_.on_inbound_connection(*this);
  }
  if (endpoint_.used_transport().now() >= expects_write_until_) {
    acknowledge();
  }
  flush();
}

void connection::acknowledge() {
  owed_bytes_ = 0;
  acks_->acknowledge(out_);
}

}  // namespace casty::net
