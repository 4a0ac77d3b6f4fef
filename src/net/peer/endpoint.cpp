#include "net/peer/endpoint.hpp"

#include <algorithm>
#include <cstring>
#include <iterator>

#include "net/peer/channel.hpp"
#include "net/peer/connection.hpp"
#include "net/previous/peer_release.hpp"

namespace casty::net {

endpoint::endpoint(transport& transport, node_credentials terms, endpoint_events& events,
                   const endpoint_options& options)
    : transport_(transport), credentials_(std::move(terms)), events_(events), options_(options) {}

endpoint::~endpoint() = default;

void endpoint::listen(const std::string& address) {
  listening_ = transport_.listen(
      address, [this](std::unique_ptr<stream> call) { take_call(std::move(call)); });
}

channel& endpoint::channel_to(const std::string& address, lane lane) {
  auto to = channels_.find({address, lane});
  if (to == channels_.end()) {
    auto made = std::make_unique<channel>(*this, address, lane);
    to = channels_.emplace(std::pair(address, lane), std::move(made)).first;
  }
  return *to->second;
}

bool endpoint::send(const std::string& address, lane lane, byte_view message) {
  channel& to = channel_to(address, lane);
  const bool has_permit = to.put(message);
  to.send();
  return has_permit;
}

std::size_t endpoint::send_all(const std::string& address, lane lane, byte_view messages) {
  channel& to = channel_to(address, lane);
  std::size_t taken = 0;
  while (taken < messages.size()) {
    std::uint32_t length = 0;
    std::memcpy(&length, messages.data() + taken, sizeof(length));
    if (!to.put(messages.subspan(taken + sizeof(length), length))) {
      break;
    }
    taken += sizeof(length) + length;
  }
  to.send();
  return taken;
}

void endpoint::send_best_effort(const std::string& address, lane lane, byte_view message) {
  if (!is_client_address(address)) {
    channel_to(address, lane).send_best_effort(message);
  } else if (connection* const inbound = idle_inbound(address, lane)) {
    inbound->send_best_effort(message);
  }
}

bool endpoint::known_peer::is_connected() const noexcept {
  return std::ranges::any_of(inbound, [](const connection* each) { return each != nullptr; });
}

std::optional<duration> endpoint::absence_of(const std::string& address) const {
  const auto found = peers_.find(address);
  if (found == peers_.end()) {
    return duration::max();
  }
  return found->second.is_connected()
             ? std::nullopt
             : std::optional(transport_.now() - found->second.last_connected);
}

void endpoint::erase(const std::string& address) {
  peers_.erase(address);
  give_up(address, lane::user, {});
}

bool endpoint::admits_client(const std::string& address) const {
  const auto is_other = [&](const auto& each) {
    return each.second.is_connected() && is_client_address(each.first) && each.first != address;
  };
  return connections_.size() <= options_.clients_max ||
         static_cast<std::size_t>(std::ranges::count_if(peers_, is_other)) < options_.clients_max;
}

bool endpoint::is_idle() const noexcept {
  return std::ranges::all_of(channels_, [](const auto& each) { return each.second->is_idle(); });
}

std::size_t endpoint::unacknowledged_bytes_to(const std::string& address, lane lane) const {
  const auto found = channels_.find({address, lane});
  return found == channels_.end() ? 0 : found->second->unacknowledged_bytes();
}

link_problems endpoint::problems() const {
  link_problems found;
  for (const auto& [key, each] : channels_) {
    const auto& [address, used_lane] = key;
    const link_problem& problem = each->problem();
    if (!problem.reason.empty() && (used_lane != lane::user || is_chosen(address)) &&
        (problem.is_refusal || !found.contains(address))) {
      found[address] = problem;
    }
  }
  return found;
}

duration endpoint::delay_to(const std::string& address, lane lane) {
  const auto found = channels_.find({address, lane});
  return found == channels_.end() ? duration()
                                  : found->second->delay().read(used_transport().boot_time());
}

void endpoint::forget(const std::string& address) {
  for (const lane lane : {lane::control, lane::user, lane::bulk}) {
    forget(address, lane);
  }
}

void endpoint::forget(const std::string& address, lane lane) {
  const auto found = channels_.find({address, lane});
  if (found == channels_.end()) {
    return;
  }
  if (lane == lane::user) {
    chosen_.erase(address);
  }
  lost_messages lost = found->second->take_unacknowledged();
  if (const auto peer = peers_.find(address); peer != peers_.end()) {
    lost.last = {peer->second.incarnation, peer->second.session[static_cast<unsigned>(lane)]};
  }
  found->second->shut();
  forgotten_.push_back(std::move(found->second));
  channels_.erase(found);
  clear_later();
  events_.lost(address, lane, lost);
}

void endpoint::give_up(const std::string& address, lane lane, std::string_view reason) {
  (void)channel_to(address, lane);  // without a channel there is nothing to forget
  forget(address, lane);
  if (const auto peer = peers_.find(address); peer != peers_.end()) {
    if (connection* const inbound = peer->second.inbound[static_cast<unsigned>(lane)]) {
      end(*inbound, reason);
    }
  }
}

std::vector<node_identity> endpoint::connected_peers(std::optional<lane> lane) const {
  std::vector<node_identity> peers;
  std::set<std::pair<std::string_view, std::uint64_t>> seen;
  for (const auto& each : connections_) {
    const std::optional<authenticated_peer>& remote = each->peer();
    if (remote && (!lane || remote->lane == *lane) &&
        seen.emplace(remote->peer.address, remote->peer.incarnation).second) {
      peers.push_back(remote->peer);
    }
  }
  return peers;
}

bool endpoint::is_connected(const node_identity& peer) const noexcept {
  return std::ranges::any_of(
      connections_, [&](const auto& each) { return each->peer() && each->peer()->peer == peer; });
}

void endpoint::add_chosen(const std::string& address) {
  const auto to = channels_.find({address, lane::user});
  if (chosen_.insert(address).second && to != channels_.end()) {
    to->second->on_chosen();
  }
}

std::string endpoint::source_of(const node_identity& peer) const {
  const auto found = std::ranges::find_if(
      connections_, [&](const auto& each) { return each->peer() && each->peer()->peer == peer; });
  return found == connections_.end() ? std::string() : (*found)->source();
}

std::uint64_t endpoint::later_connected(const node_identity& peer) const noexcept {
  const std::uint64_t last = last_incarnation(peer.address);
  return last > peer.incarnation && is_connected({peer.address, last}) ? last : 0;
}

std::uint64_t endpoint::session_to(const std::string& address, lane lane) const noexcept {
  const auto found = channels_.find({address, lane});
  return found == channels_.end() ? 0 : found->second->session();
}

bool endpoint::is_of_previous_release(const std::string& address) const noexcept {
  const auto found = peers_.find(address);
  return found != peers_.end() && found->second.is_of_previous_release;
}

nonce endpoint::new_nonce() {
  nonce made = {};
  for (std::size_t at = 0; at < made.size(); at += sizeof(std::uint64_t)) {
    const std::uint64_t random_bits = transport_.random();
    std::memcpy(made.data() + at, &random_bits, sizeof(random_bits));
  }
  return made;
}

void endpoint::take_call(std::unique_ptr<stream> call) {
  std::vector<const connection*> callers;  // the oldest first
  for (const auto& each : connections_) {
    if (each->is_handshaking()) {
      callers.push_back(each.get());
    }
  }
  if (callers.size() >= options_.pending_handshakes_max) {
    const connection* const closed = least_likely_peer(callers);
    connections_.remove_if([closed](const auto& each) { return each.get() == closed; });
  }
  connections_.push_back(std::make_unique<connection>(*this, std::move(call)));
}

// A peer needs a few round trips for its handshake. A flood of connections must not evict the peer
// meanwhile, so age does not decide among callers that have sent something.
const connection* endpoint::least_likely_peer(const std::vector<const connection*>& callers) {
  const auto silent = std::ranges::find_if(callers, &connection::is_silent);
  if (silent != callers.end()) {
    return *silent;
  }
  std::map<std::string_view, std::size_t> counts;
  std::size_t count_max = 0;
  for (const connection* each : callers) {
    count_max = std::max(count_max, ++counts[each->source()]);
  }
  std::vector<const connection*> candidates;
  std::ranges::copy_if(callers, std::back_inserter(candidates),
                       [&](const connection* each) { return counts[each->source()] == count_max; });
  return candidates[transport_.random() % candidates.size()];
}

// Connections of this node count, too, because a peer can make it call any port of the host.
bool endpoint::is_at_limit(const std::string& host) const noexcept {
  const auto count = std::ranges::count_if(connections_, [&](const auto& each) {
    return each->peer().has_value() && each->source() == host &&
           !is_client_address(each->peer()->peer.address) &&
           (each->is_inbound() || !is_chosen(each->peer()->peer.address));
  });
  return static_cast<std::size_t>(count) >= options_.connections_a_host_max;
}

std::size_t endpoint::count_frame_buffer(const std::string& host, std::size_t old_bytes,
                                         std::size_t new_bytes) {
  const std::size_t total = frame_buffer_bytes_[host] += new_bytes - old_bytes;
  if (total == 0) {
    frame_buffer_bytes_.erase(host);
  }
  return total;
}

connection& endpoint::open(std::unique_ptr<stream> made, channel& carried) {
  connections_.push_back(std::make_unique<connection>(*this, std::move(made), carried));
  return *connections_.back();
}

connection* endpoint::idle_inbound(const std::string& address, lane lane) const noexcept {
  const auto peer = peers_.find(address);
  if (peer == peers_.end()) {
    return nullptr;
  }
  connection* const connection = peer->second.inbound[static_cast<unsigned>(lane)];
  return connection != nullptr && connection->is_free() ? connection : nullptr;
}

void endpoint::on_inbound_connection(connection& call) {
  const authenticated_peer& remote = *call.peer();
  const auto found = channels_.find({remote.peer.address, remote.lane});
  if (found != channels_.end() && idle_inbound(remote.peer.address, remote.lane) == &call) {
    found->second->offer(call);
  }
}

// Ending a connection reports events, and their handlers may end other connections, also this one.
// So the tables are updated first.
ack_tracker* endpoint::accept_peer(connection& inbound, const authenticated_peer& remote) {
  known_peer& peer = peers_[remote.peer.address];
  const auto lane_index = static_cast<unsigned>(remote.lane);
  const bool has_restarted = remote.peer.incarnation != peer.incarnation;
  if (!has_restarted && remote.session < peer.session[lane_index]) {
    return nullptr;
  }
  const known_peer previous = peer;
  if (has_restarted) {
    peer = known_peer{.incarnation = remote.peer.incarnation};
  }
  if (remote.session > peer.session[lane_index]) {
    peer.acks[lane_index] = ack_tracker();
    peer.session[lane_index] = remote.session;
  }
  peer.inbound[lane_index] = &inbound;
  peer.is_of_previous_release = runs_previous_release(remote);
  peer.last_connected = transport_.now();
  for (unsigned each = 0; each < lanes; ++each) {
    // A peer that connects again has lost its earlier connection, although this node may not have
    // noticed yet.
    connection* const lost = has_restarted || each == lane_index ? previous.inbound[each] : nullptr;
    if (lost != nullptr && lost != &inbound) {
      end(*lost, "the peer has opened another connection");
    }
  }
  if (has_restarted) {
    for (const lane each : {lane::control, lane::user, lane::bulk}) {
      if (const auto to = channels_.find({remote.peer.address, each}); to != channels_.end()) {
        to->second->on_peer_restarted(remote.peer.incarnation);
      }
    }
  }
  if (peers_.size() > options_.known_peers_max) {
    forget_oldest_peer();
  }
  events_.authenticated(remote.peer, remote.lane);
  return &peer.acks[lane_index];
}

// If the peer connects again in the same session, it notices that its messages are unknown here,
// and begins a new session.
void endpoint::forget_oldest_peer() {
  auto oldest = peers_.end();
  for (auto each = peers_.begin(); each != peers_.end(); ++each) {
    const known_peer& peer = each->second;
    if (!peer.is_connected() &&
        (oldest == peers_.end() || peer.last_connected < oldest->second.last_connected)) {
      oldest = each;
    }
  }
  if (oldest != peers_.end()) {
    peers_.erase(oldest);
  }
}

// The connection may be the caller of this function, or of `forget`. So it is destroyed later.
void endpoint::end(connection& gone, std::string_view reason) {
  if (const auto peer = peers_.find(gone.peer_address()); peer != peers_.end()) {
    std::ranges::replace(peer->second.inbound, &gone, nullptr);
    peer->second.last_connected = transport_.now();
  }
  const auto found =
      std::ranges::find_if(connections_, [&](const auto& each) { return each.get() == &gone; });
  if (found == connections_.end()) {
    return;
  }
  gone_.splice(gone_.end(), connections_, found);
  clear_later();
  if (channel* const carried = gone.shut()) {
    carried->broken(reason);
  }
}

// A new timer would cancel the pending one. Under a flood of callers, none would ever expire.
void endpoint::clear_later() {
  if (clearing_ != nullptr) {
    return;
  }
  clearing_ = transport_.after(duration::seconds(0), [this] {
    gone_.clear();
    forgotten_.clear();
    clearing_.reset();
  });
}

}  // namespace casty::net
