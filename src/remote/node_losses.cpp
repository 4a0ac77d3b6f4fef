// Lost messages to remote actors: the node that has sent them publishes them as dead letters.
#include <algorithm>
#include <exception>
#include <mutex>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "remote/node.hpp"
#include "remote/opcodes.hpp"
#include "runtime/messaging/limited_log.hpp"

namespace casty::remote {

namespace {

// Several losses are reported together.
constexpr duration report_delay = duration::milliseconds(100);
constexpr std::size_t reported_max = 4096;
// Losses are logged again after a pause of this length.
constexpr duration log_rest = duration::seconds(10);

}  // namespace

void node::inbound::dropped(const wire::message_origin& origin,
                            std::uint64_t fingerprint) noexcept {
  try {
    const std::lock_guard lock(node_.mutex_);
    const bool is_first = node_.drops_.empty();
    node_.drops_[origin.sender].push_back({origin.actor, fingerprint});
    if (is_first) {
      node_.transport_.post([&node = node_] {
        node.reporting_drops_ = node.transport_.after(report_delay, [&node] { node.send_drops(); });
      });
    }
  } catch (const std::exception&) {
    // Without memory, this loss is not reported.
  }
}

void node::send_drops() {
  const std::lock_guard lock(mutex_);
  const auto drops = std::exchange(drops_, {});
  for (const auto& [address, peer] : peers_) {
    const auto found = drops.find(peer.number);
    if (found == drops.end()) {
      continue;
    }
    for (std::span<const dropped_message> left = found->second; !left.empty();) {
      const auto batch = left.first(std::min(left.size(), reported_max));
      left = left.subspan(batch.size());
      wire::byte_buffer bytes;
      write_opcode(bytes, opcode::dropped);
      bytes.append_number(peer.identity.incarnation);
      for (const dropped_message& each : batch) {
        const auto theirs = peer.sent_as.find(each.fingerprint);
        bytes.append_varint(each.actor);
        bytes.append_number(theirs == peer.sent_as.end() ? each.fingerprint : theirs->second);
      }
      put(address, bytes);
    }
  }
}

void node::on_dropped(const net::node_identity& from, wire::byte_reader& reader) {
  if (!is_for_this_incarnation(reader)) {
    return;
  }
  std::size_t count = 0;
  while (reader.left() != 0) {
    if (count == reported_max) {
      reader.throw_bad("too many dropped messages in one report");
    }
    const actor_address to{from.address, from.incarnation, reader.read_varint()};
    lose_message(to, reader.read_number<std::uint64_t>(), dead_letter_reason::overflow);
    ++count;
  }
  constexpr std::string_view text =
      "full mailboxes of another node have dropped messages of this node";
  if (const duration now = transport_.now(); now >= logs_drops_again_at_) {
    logs_drops_again_at_ = now + log_rest;
    system_.log().warning(text, {{"address", from.address}, {"count", count}});
  } else {
    detail::leave_out(*system(), log_level::warning, text);
  }
}

void node::lose_message(const actor_address& to, std::uint64_t fingerprint,
                        dead_letter_reason reason) {
  std::string_view type;
  detail::actor_handle target;
  {
    const std::lock_guard lock(mutex_);
    const auto found = remote_actors_.find(to);
    if (found == remote_actors_.end()) {
      return;  // the actor has stopped meanwhile
    }
    for (const proxy& each : found->second.proxies) {
      if (const unsigned at = position_in(*each.descriptor, fingerprint);
          at != each.descriptor->count) {
        type = each.descriptor->messages[at].name;
        target = each.actor;
      }
    }
  }
  if (target.actor != nullptr) {
    system_.event_stream().publish(dead_letter{type, reason, any_ref(target)});
  }
}

}  // namespace casty::remote
