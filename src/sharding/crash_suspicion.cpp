#include "sharding/crash_suspicion.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <utility>

#include "casty/runtime/ask.hpp"
#include "casty/runtime/log.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::sharding {

namespace {

constexpr std::size_t recent_owners_max = 4;
constexpr std::uint32_t logged_requests_max = 5;      // for each crash; thousands may be open
constexpr std::uint32_t ticks_for_removal_max = 100;  // a firewall can refuse connections, too
constexpr std::uint64_t jitter_ticks_max = 10;        // the longest backoff of any retry

remote::peer_crashes* crashes_of_peers() noexcept {
  return remote::crashes_seen_by(detail::worker::current()->system);
}

std::string_view message_name_of(const detail::repeated_request& request) noexcept {
  const detail::ask_state* const ask = request.ask();
  return ask == nullptr
             ? std::string_view()
             : static_cast<const detail::reply_operations*>(ask->head.operations)->request;
}

}  // namespace

void recent_owners::add(const detail::shard_owner& owner) {
  if (std::exchange(current, owner.member) != owner.member && owner.member != 0) {
    owners.push_back(owner);
    ++changes;
  }
  if (owners.size() > recent_owners_max) {
    owners.erase(owners.begin());
  }
}

void crash_suspicion::begin_attempt(const recent_owners& owners) noexcept {
  const remote::peer_crashes* const peers = crashes_of_peers();
  last_break_ = peers == nullptr ? 0 : peers->last_break();
  owner_changes_ = owners.changes;
}

// The first crash is logged, too, because this node may be the next owner.
bool crash_suspicion::count_crash(const recent_owners& owners,
                                  const detail::repeated_request& request, std::string_view type) {
  remote::peer_crashes* const peers = crashes_of_peers();
  if (peers == nullptr) {
    return false;
  }
  std::shared_ptr<remote::peer_crash> crash;
  const std::uint64_t reached =
      std::min<std::uint64_t>(owners.changes - owner_changes_ + 1, owners.owners.size());
  for (const detail::shard_owner& each : std::span(owners.owners).last(reached)) {
    crash = peers->find(each.address, last_break_);
    if (crash) {
      crashed_member_ = each.member;
      break;
    }
  }
  if (!crash) {
    return false;
  }
  ++crashes_;
  ticks_for_removal_ = ticks_for_removal_max;
  jitter_ticks_ = static_cast<std::uint32_t>(
      detail::worker::current()->system.platform.random->next() % jitter_ticks_max);
  const std::uint32_t position = is_suspect() ? ++crash->suspects : ++crash->requests;
  if (position <= logged_requests_max) {
    logger(&detail::worker::current()->system)
        .warning("a request was open when the node of its entity crashed",
                 {{"type", type},
                  {"id", request.entity()},
                  {"message", message_name_of(request)},
                  {"address", crash->address},
                  {"crashes", crashes_}});
  }
  last_crash_ = std::move(crash);
  return true;
}

bool crash_suspicion::is_culprit() const noexcept {
  return is_suspect() && (crashes_ > 2 || last_crash_->suspects == 1);
}

void crash_suspicion::give_up(detail::repeated_request& request, std::string_view type) const {
  logger(&detail::worker::current()->system)
      .error("a request is not retried, because it seems to crash the node of its entity",
             {{"type", type},
              {"id", request.entity()},
              {"message", message_name_of(request)},
              {"crashes", crashes_}});
  const detail::reason_scope explained(
      std::to_string(crashes_) +
      " owners have crashed during this request, so it is not retried; it may have been applied");
  request.fail(errc::unavailable, {detail::failure_cause::crashes_owner});
}

// A retry waits for the removal of the crashed owner. Otherwise a restarted process would forward
// it, perhaps to a node without a connection to this one, whose crash would go unnoticed.
bool crash_suspicion::take_turn(const recent_owners& owners) {
  if (ticks_for_removal_ != 0 && owners.current == crashed_member_) {
    --ticks_for_removal_;
    return false;
  }
  if (jitter_ticks_ != 0) {
    jitter_ticks_ -= owners.current == 0 ? 0U : 1U;
    return false;
  }
  remote::peer_crashes* const peers = is_suspect() ? crashes_of_peers() : nullptr;
  if (peers == nullptr) {
    return true;
  }
  turn_ = peers->take_turn();
  return turn_ != nullptr;
}

}  // namespace casty::sharding
