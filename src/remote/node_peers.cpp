/// @file
/// Connected, terminated and lost nodes: ends refs and asks, and notifies watchers and subscribers.
#include <algorithm>
#include <exception>
#include <functional>
#include <iterator>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "casty/remote/events.hpp"
#include "net/transport/host_and_port.hpp"
#include "remote/node.hpp"
#include "remote/opcodes.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/system/engine.hpp"

namespace casty::remote {

peer_crashes* crashes_seen_by(const detail::system_services& system) noexcept {
  detail::node_link* const link = system.node.load(std::memory_order_acquire);
  return link == nullptr ? nullptr : &static_cast<node*>(link)->crashes();
}

void node::system_terminated() {
  {
    const std::lock_guard lock(mutex_);
    published_.clear();
    published_paths_.clear();
    exports_.clear();
    export_numbers_.clear();
    held_.clear();
    owes_goodbye_ = true;
  }
  transport_.post([this] { send_goodbyes(); });
}

// A node that is not connected now gets its goodbye if it connects before this node has ended.
// Otherwise it detects the end by its timeout.
void node::send_goodbyes() {
  has_terminated_ = true;
  for (const net::node_identity& peer : endpoint_.connected_peers(net::lane::user)) {
    send_goodbye(peer);
  }
  const std::lock_guard lock(mutex_);
  owes_goodbye_ = false;
}

void node::send_goodbye(const net::node_identity& peer) {
  wire::byte_buffer bytes;
  write_opcode(bytes, opcode::goodbye);
  bytes.append_number(peer.incarnation);
  put(peer.address, bytes);
}

void node::drained(const std::string& address, net::lane /*on*/) { channel_to(address)->drain(); }

void node::best_effort_message(const net::node_identity& from, byte_view bytes) {
  if (receiver_ == nullptr) {
    return;
  }
  try {
    receiver_->received(from, bytes);
  } catch (const std::exception& failed) {
    log_invalid("a message about the cluster cannot be read", from.address, failed.what());
  }
}

// Another incarnation has replaced the node, or the node was forgotten. Lookups are repeated: any
// incarnation can reply to them. The outbound queue is cleared first. So a ref that another thread
// receives meanwhile is either ended here, or announced to the node after the loss.
void node::lost(const std::string& address, net::lane lane, const net::lost_messages& losses) {
  if (lane != net::lane::user) {
    return;
  }
  if (members_.contains(address)) {
    endpoint_.add_chosen(address);  // the endpoint forgets this with the node
  }
  const bool has_terminated = departing_.erase(address) != 0;
  if (losses.incarnation != 0 && !has_terminated) {
    crashes_.process_ended(address);
  }
  crashes_.forget(address);
  const outbound_queue::losses lost = channel_to(address)->forget(losses);
  for (const outbound_queue::lost_message& each : lost.messages) {
    lose_message({address, each.incarnation, each.actor}, each.fingerprint,
                 dead_letter_reason::peer_lost);
  }
  end_incarnations(address, losses.incarnation);
  for (const std::uint64_t ask : lost.asks) {
    fail_ask(ask, errc::unavailable);
  }
  if (losses.incarnation == 0 && !has_terminated) {
    fail_last_calls(address);
    const std::lock_guard lock(mutex_);
    pending_lookups_.for_each(address, [](pending_lookup& each) { each.is_last_call = true; });
  }
  repeat_lookups(address);
  // A lookup or a ref from another node can open a connection to a lost node, and fail again.
  const bool is_first_loss = losses.incarnation != 0 || lost_.insert(address).second;
  if ((is_first_loss || lost.unsent + lost.unknown != 0) && !net::is_client_address(address)) {
    system_.event_stream().publish(node_lost{address, lost.unsent, lost.unknown});
  }
  forget_gone_peers();
}

void node::give_up(const std::string& address, std::string_view reason) {
  refusals_.add(address, reason);
  forget_peer(address);
  endpoint_.give_up(address, net::lane::user, reason);
}

void node::give_up_slowest() {
  waiting_bytes_.is_exceeded = false;
  if (waiting_bytes_.bytes <= waiting_bytes_.limit && !endpoint_.is_overloaded()) {
    return;  // a peer has taken its messages meanwhile, or was lost
  }
  // A host can spread its backlog over many ports, each with less than a healthy peer has.
  struct backlog {
    std::size_t bytes = 0;
    std::pair<std::size_t, std::string> largest_queue;  // its bytes and address
  };
  std::map<const peer_host*, backlog> hosts;  // null: nodes that have sent nothing
  backlog slowest;
  {
    const std::lock_guard lock(queues_mutex_);
    for (const auto& [address, queue] : queues_) {
      const std::size_t bytes =
          queue->shared_bytes() + endpoint_.unacknowledged_bytes_to(address, net::lane::user);
      if (bytes != 0) {
        const auto peer = peers_.find(address);
        backlog& host = hosts[peer == peers_.end() ? nullptr : peer->second.host.get()];
        host = {host.bytes + bytes, std::max(host.largest_queue, std::pair(bytes, address))};
        slowest = host.bytes > slowest.bytes ? host : slowest;
      }
    }
  }
  if (slowest.bytes != 0) {
    give_up(slowest.largest_queue.second, too_many_bytes);
    // One report can stand for many messages.
    giving_up_ = transport_.after(duration(), [this] { give_up_slowest(); });
  }
}

void node::forget_peer(const std::string& address) {
  if (inbound_.sender() != nullptr && inbound_.sender()->identity.address == address) {
    inbound_.set_sender(nullptr);
  }
  peers_.erase(address);
}

// Contacts the nodes in steps, because a peer can send refs to a million addresses. Other events
// are handled in between.
void node::contact_homes(const std::string& last) {
  constexpr int homes_a_step = 100;
  const std::lock_guard lock(queues_mutex_);
  auto next = queues_.upper_bound(last);
  for (int count = 0; count < homes_a_step && next != queues_.end(); ++count, ++next) {
    next->second->send_notices();
  }
  if (next != queues_.end()) {
    contacting_homes_ = transport_.after(
        duration(), [this, reached = std::prev(next)->first] { contact_homes(reached); });
  }
}

node::traffic_counts node::traffic() {
  traffic_counts counts{waiting_bytes_.sent_bytes, received_bytes_, 0, refusals_.total()};
  const std::lock_guard lock(queues_mutex_);
  for (const auto& [address, queue] : queues_) {
    counts.queued_bytes +=
        queue->queued_bytes() + endpoint_.unacknowledged_bytes_to(address, net::lane::user);
  }
  return counts;
}

bool node::has_bad_link(const std::string& address) {
  const duration delay = endpoint_.delay_to(address, net::lane::user);
  return delay >= duration::seconds(2) || unreachable_.contains(address) ||
         (delay > duration() && lost_.contains(address));
}

std::size_t node::known_peers() {
  const std::lock_guard lock(mutex_);
  const std::lock_guard queues_lock(queues_mutex_);
  return std::max(
      {peers_.size(), incarnations_.size(), queues_.size(), lost_.size(), clients_.size()});
}

void node::forget_gone_peers() {
  constexpr std::size_t changes_min = 256;
  if (++peer_changes_ >= std::max(changes_min, known_peers() / 2)) {
    erase_gone_peers();
  }
}

void node::erase_gone_peers() {
  peer_changes_ = 0;
  const std::lock_guard lock(mutex_);
  const auto is_gone = [this](const std::string& address) { return !endpoint_.is_known(address); };
  const auto is_of_gone = [&](const auto& each) { return is_gone(each.first); };
  inbound_.set_sender(nullptr);
  std::erase_if(peers_, is_of_gone);
  std::erase_if(incarnations_, is_of_gone);
  std::erase_if(lost_, is_gone);
  std::erase_if(departing_, is_gone);
  std::erase_if(hosts_, [](const auto& each) { return each.second.expired(); });
  std::vector<std::string> holders;
  for (const auto& [address, numbers] : held_) {
    if (is_gone(address)) {
      holders.push_back(address);
    }
  }
  std::ranges::for_each(holders, [this](const std::string& each) { forget_holder(each); });
  const std::lock_guard queues_lock(queues_mutex_);
  // Refs and replies may still use a queue, and it may contain messages for a new connection.
  std::erase_if(queues_, [&](const auto& each) {
    return is_of_gone(each) && each.second.use_count() == 1 && each.second->is_empty();
  });
}

void node::node_joined(const std::string& address) {
  members_.insert(address);
  endpoint_.add_chosen(address);
}

void node::node_removed(const std::string& address, std::uint64_t incarnation) {
  const auto peers = endpoint_.connected_peers();
  const bool is_replaced = endpoint_.last_incarnation(address) > incarnation ||
                           std::ranges::any_of(peers, [&](const net::node_identity& each) {
                             return each.address == address && each.incarnation != incarnation;
                           });
  if (!is_replaced) {
    unreachable_.erase(address);
    endpoint_.forget(address, net::lane::user);
  }
}

void node::redirect_lookups(const std::string& called, const std::string& advertised) {
  {
    const std::lock_guard lock(mutex_);
    pending_lookups_.for_each(
        called, [&](const pending_lookup& each) { send_lookup(advertised, each.request); });
    if (!pending_lookups_.transfer(called, advertised)) {
      return;
    }
    spellings_.erase(advertised);  // the node may have restarted with another spelling
    spellings_[called] = advertised;
  }
  // The connection that was refused is among the callers.
  transport_.post([this, called] {
    if (!peers_.contains(called)) {
      lost_.insert(called);  // no node was ever known by this spelling, so none is lost
    }
    endpoint_.forget(called, net::lane::user);
    detail::note_unreachable(called, {});
    unreachable_.erase(called);
  });
}

void node::repeat_lookups(const std::string& address) {
  const std::lock_guard lock(mutex_);
  pending_lookups_.for_each(address, [&](pending_lookup& each) {
    each.has_sent_schemas = false;
    send_lookup(address, each.request);
  });
}

void node::send_lookup(const std::string& address, const wire::byte_buffer& request) {
  put(address, request);  // throws for an invalid address
  transport_.post([this, address] { endpoint_.add_chosen(address); });
}

void node::fail_last_calls(const std::string& address) {
  std::vector<pending_lookup> unfound;
  {
    const std::lock_guard lock(mutex_);
    unfound = pending_lookups_.take_all(
        address, [](const pending_lookup& each) { return each.is_last_call; });
  }
  for (const pending_lookup& each : unfound) {
    each.requester->fail(errc::unavailable);
  }
}

// A node that was paused has not lost this node. Without a notice, it would wait for replies and
// notifications that this node has dropped.
void node::authenticated(const net::node_identity& peer, net::lane lane) {
  if (net::is_client_address(peer.address)) {
    note_client(peer.address);
  }
  if (lane != net::lane::user) {
    return;
  }
  if (const auto known = peers_.find(peer.address); known != peers_.end()) {
    known->second.has_reported_loss = false;
  }
  forget_gone_peers();  // a peer that never sends a message gets a queue, too
  channel_to(peer.address)->send_notices();
  confirm_sends_to_previous(peer.address);
  if (has_terminated_) {
    send_goodbye(peer);
  }
}

void node::refused(const std::string& address, const net::refusal& refusal) {
  if (refusal.advertised.empty()) {
    if (receiver_ != nullptr && net::is_client_address(self_.address)) {
      receiver_->refused(address, refusal);
    } else {
      refusals_.add(address, refusal.detail, refusal.reason == net::refusal_reason::broken);
    }
    return;
  }
  if (net::is_same_address(address, refusal.advertised)) {
    redirect_lookups(address, refusal.advertised);
  }
  if (receiver_ != nullptr) {
    receiver_->respelled(address, refusal.advertised);
  }
}

void node::connected(const std::string& address, net::lane lane) {
  if (lane != net::lane::user) {
    if (receiver_ != nullptr) {
      receiver_->reached(address);
    }
    return;
  }
  if (!net::is_client_address(address)) {
    crashes_.connected(address);
  }
  detail::note_unreachable(address, {});
  lost_.erase(address);
  departing_.erase(address);
  if (unreachable_.erase(address) != 0 && !net::is_client_address(address)) {
    system_.log().info("a node is reached again", {{"address", address}});
  }
}

void node::disconnected(const std::string& address, net::lane lane, std::string_view reason) {
  if (lane == net::lane::user) {
    crashes_.disconnected(address);
  }
  if (reason == net::connection_refused && !departing_.contains(address)) {
    crashes_.process_ended(address);
  }
  if (lane != net::lane::user) {
    if (receiver_ != nullptr && reason == net::connection_refused) {
      receiver_->connection_refused(address);
    }
    if (receiver_ != nullptr) {
      receiver_->missed(address, reason);
    }
    return;
  }
  detail::note_unreachable(address, reason);
  fail_last_calls(address);
  if (unreachable_.contains(address)) {
    return;
  }
  const bool has_terminated = departing_.contains(address);
  if (net::is_client_address(address)) {
    note_client(address);
  } else if (!has_terminated) {
    system_.log().info("a node cannot be reached", {{"address", address}, {"reason", reason}});
  }
  const duration grace = has_terminated ? duration() : unreachable_timeout_;
  unreachable_.emplace(address, transport_.after(grace, [this, address] {
    endpoint_.forget(address, net::lane::user);
    detail::note_unreachable(address, {});
    unreachable_.erase(address);
  }));
}

}  // namespace casty::remote
