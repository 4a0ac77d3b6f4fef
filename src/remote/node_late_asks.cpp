// Tells other nodes which asks are late, so that their entities can skip them. A quick ask costs no
// message, and the nodes need no common clock. Also notices when replies fall behind.
#include <algorithm>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "remote/node.hpp"
#include "remote/opcodes.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::remote {

namespace {

constexpr duration late_search_pause_min = duration::milliseconds(25);
constexpr duration late_search_pause_max = duration::milliseconds(250);
constexpr std::int64_t search_per_ask_ns = 100;  // the least; a simulated clock stands still
// A search that seems to take longer was interrupted, for example by a suspension of the process.
constexpr duration search_time_max = duration::milliseconds(100);
constexpr std::int64_t pause_per_search = 20;
// An ask without a timeout can stand for another one, and get its deadline later.
constexpr duration watched_age_min = duration::seconds(60);
constexpr duration refusal_age_max = duration::milliseconds(500);
constexpr duration refusing_time = duration::milliseconds(100);
constexpr std::size_t flood_asks = 5000;  // all of them may wait in the link to one peer
constexpr std::size_t late_notice_bytes_max = std::size_t{64} << 10U;

}  // namespace

void node::search_late_asks_after(duration pause) {
  late_search_ = transport_.after(pause, [this] { search_late_asks(); });
}

void node::search_late_asks() {
  const duration now = system()->now();
  duration youngest = duration::max();
  std::map<std::pair<std::string, std::uint64_t>, wire::byte_buffer> notices;
  const std::lock_guard lock(mutex_);
  const auto send = [this](const std::string& address, const wire::byte_buffer& bytes) {
    if (bytes.size() != 0) {
      put(address, bytes);
    }
  };
  pending_asks_.for_all([&](std::uint64_t number, pending_ask& each) {
    const detail::ask_state* const ask = each.is_reported_late ? nullptr : each.asker->ask();
    if (ask == nullptr) {
      return;
    }
    const detail::ask_deadline deadline = detail::deadline_of(ask, now);
    if (!deadline.is_late()) {
      const duration age = now - each.asked_at;
      if (age < watched_age_min || deadline.left != duration::max()) {
        youngest = std::min(youngest, age);
      }
      return;
    }
    each.is_reported_late = true;
    wire::byte_buffer& bytes = notices[{each.node, each.incarnation}];
    if (bytes.size() == 0) {
      write_opcode(bytes, opcode::late);
      bytes.append_number(each.incarnation);
    }
    bytes.append_number(number);
    bytes.append_number(deadline.timeout);
    bytes.append_varint(static_cast<std::uint64_t>(deadline.left.count() / 1000));
    if (bytes.size() >= late_notice_bytes_max) {
      send(each.node, std::exchange(bytes, {}));
    }
  });
  for (const auto& [peer, bytes] : notices) {
    send(peer.first, bytes);
  }
  searches_late_asks_ = youngest != duration::max();
  if (searches_late_asks_) {
    search_late_asks_after(std::clamp(duration::nanoseconds(youngest.count() / 4),
                                      late_search_pause_min, late_search_pause_max) +
                           pause_after_search(now));
  }
}

// No reply is read during a search, and unread replies make the next one longer. So the pause
// follows the measured time, which is far longer with cold caches or on a shared core.
duration node::pause_after_search(duration began) {
  const std::int64_t least_ns = static_cast<std::int64_t>(pending_asks_.size()) * search_per_ask_ns;
  const duration took = std::min(system()->now() - began, search_time_max);
  return duration::nanoseconds(std::max(took.count(), least_ns) * pause_per_search);
}

// A shard refuses at once, so the age of a refusal is the time that asks spend in links and
// mailboxes. These have no limit of time, and would grow until each reply comes too late. With few
// open asks, the cause is another one, such as a move of the shard.
void node::note_slow_refusal(const pending_ask& ask, errc error) {
  if (error == errc::overloaded && system()->now() - ask.asked_at > refusal_age_max &&
      owed() >= flood_asks) {
    behind_until_ns = (system()->now() + refusing_time).count();
    channel_to(ask.node)->set_behind_until(duration::nanoseconds(behind_until_ns));
  }
}

bool node::is_behind(const detail::actor_handle& actor) {
  const std::lock_guard lock(mutex_);
  const auto remote = origins_.find({actor.actor, actor.generation});
  return remote != origins_.end() &&
         channel_to(remote->second->first.node)->is_behind(system()->now());
}

void node::on_late(wire::byte_reader& reader) {
  if (!is_for_this_incarnation(reader)) {
    return;
  }
  const duration now = system()->now();
  while (reader.left() != 0) {
    const auto number = reader.read_number<std::uint64_t>();
    const auto timeout = reader.read_number<std::uint16_t>();
    const std::uint64_t left_us = std::min<std::uint64_t>(reader.read_varint(), INT64_MAX / 1000);
    received_asks_->show_deadline(
        {inbound_.sender()->number, number},
        {duration::nanoseconds(static_cast<std::int64_t>(left_us) * 1000), timeout}, now);
  }
}

}  // namespace casty::remote
