#include "sharding/shard_peers.hpp"

#include <utility>

#include "sharding/type_limits.hpp"

namespace casty::sharding {

namespace {

// The other node may not use the type yet.
constexpr duration lookup_retry_delay = duration::milliseconds(50);

}  // namespace

void shard_peers::set_address(std::uint64_t member, const std::string& address) {
  peer& known = peers_[member];
  if (known.address != address) {
    known.address = address;
    known.actor = {};  // it was found at an address that another member had named
    known.is_lookup_stale = known.is_looking;
  }
}

const actor_handle* shard_peers::find(std::uint64_t member) const noexcept {
  const auto found = peers_.find(member);
  return found == peers_.end() || found->second.actor.actor == nullptr ? nullptr
                                                                       : &found->second.actor;
}

void shard_peers::look_up(std::uint64_t member, peer& wanted) {
  if (!wanted.is_looking) {
    wanted.is_looking = true;
    host_.find_peer(member, wanted.address);
  }
}

void shard_peers::send(std::uint64_t member, parcel_ptr parcel) {
  const auto found = peers_.find(member);
  if (found == peers_.end()) {
    parcel->drop(host_.self(), dead_letter_reason::peer_lost);
  } else if (found->second.actor.actor != nullptr) {
    parcel->send(found->second.actor);
  } else if (!host_.limits().may_wait(*parcel, found->second.waiting.size())) {
    parcel->drop(host_.self(), dead_letter_reason::overflow);
  } else {
    found->second.waiting.push_back(std::move(parcel));
    look_up(member, found->second);
  }
}

void shard_peers::found(std::uint64_t member, const actor_handle& actor) {
  const auto searched = peers_.find(member);
  if (searched == peers_.end()) {
    return;
  }
  searched->second.is_looking = false;
  if (std::exchange(searched->second.is_lookup_stale, false)) {
    look_up(member, searched->second);
    return;
  }
  searched->second.actor = actor;
  if (actor.actor == nullptr) {
    host_.wake_after(shard_timer::retry, lookup_retry_delay);
    return;
  }
  for (const parcel_ptr& each : std::exchange(searched->second.waiting, {})) {
    each->send(actor);
  }
}

void shard_peers::lost(const actor_handle& actor) noexcept {
  for (auto& [member, each] : peers_) {
    if (each.actor == actor) {
      each.actor = {};
    }
  }
}

void shard_peers::retry_lookups() {
  for (auto& [member, each] : peers_) {
    if (!each.waiting.empty()) {
      look_up(member, each);
    }
  }
}

void shard_peers::member_removed(std::uint64_t member) {
  const auto removed = peers_.extract(member);
  if (!removed.empty()) {
    for (const parcel_ptr& each : removed.mapped().waiting) {
      each->drop(host_.self(), dead_letter_reason::peer_lost);
    }
  }
}

void shard_peers::clear() {
  while (!peers_.empty()) {
    member_removed(peers_.begin()->first);
  }
}

}  // namespace casty::sharding
