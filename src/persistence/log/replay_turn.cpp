#include "persistence/log/replay_turn.hpp"

#include <utility>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/detail/entity_base.hpp"
#include "persistence/messages/wake_host.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// More than a start from a default snapshot usually has.
constexpr std::uint64_t ordinary_replay_records_max = 256;
// The default of `wait_max`, beyond which attempts are refused during any recovery.
constexpr duration tolerable_replay_time = duration::seconds(2);
constexpr duration long_replay_turn = duration::seconds(1);

// A closing shard would refuse stored work after the replay anyway. A lost receipt makes its entity
// repeat the delivery, and a watcher registers again with each read.
bool is_repeated_by_casty(envelope* message) noexcept {
  const message_operations& type = *message->operations;
  if (type.is_own && type.name == operations_of<entity_call>.name) {
    const open_task* const posted = payload_of<entity_call>(message).call.get();
    return posted != nullptr &&
           (posted->is_queued_work() || posted->is<wake_up_task, receipt_task>());
  }
  return type.is_own && type.name.starts_with("watched<");
}

}  // namespace

bool leave_to_next_owner(cell* entity) noexcept {
  return return_requests(entity, &is_repeated_by_casty);
}

replay_turn::~replay_turn() {
  if (is_long()) {
    --places_->meter->long_replays;
  }
}

task<bool> replay_turn::begin() {
  if (places_ == nullptr) {
    co_return true;
  }
  place_wait queuing(actor_, *places_->replays, places_->shard);
  (void)co_await queuing;
  place_ = queuing.take();
  co_return is_needed(replay_moment::after_wait);
}

// Only the first wait can cancel a replay. One that outlasts its callers would otherwise never end.
task<bool> replay_turn::continue_with(std::uint64_t remaining_records) {
  if (places_ == nullptr || (!is_long() && remaining_records <= ordinary_replay_records_max)) {
    co_return true;
  }
  if (!is_long()) {
    lane_ = lane::throttled;
    ++places_->meter->long_replays;
    long_since_ = system_of(actor_)->now();
    long_records_ = remaining_records;
    co_await queue_as_long();
    if (place_.was_queued() && !is_needed(replay_moment::after_wait)) {
      co_return false;
    }
  } else if (!is_shard_closing() &&
             (lane_ == lane::before_hand_off || system_of(actor_)->now() >= turn_ends_at_)) {
    lane_ = lane::throttled;
    co_await queue_as_long();
  }
  if (!is_shard_closing()) {
    co_return true;
  }
  // A retry may arrive behind later messages, so a quick replay rather delays the hand-off.
  if (is_slow(remaining_records) && !is_needed(replay_moment::hand_off)) {
    co_return false;
  }
  if (std::exchange(lane_, lane::before_hand_off) == lane::before_hand_off) {
    co_return true;
  }
  place_ = {};
  co_return co_await begin();
}

// A shard that closes grants the requests that exist. So the check comes after the request.
task<void> replay_turn::queue_as_long() {
  place_ = {};
  place_wait queuing(actor_, *places_->long_replays, places_->shard);
  if (is_shard_closing()) {
    places_->long_replays->grant_all(places_->shard);
  }
  (void)co_await queuing;
  place_ = queuing.take();
  turn_ends_at_ = system_of(actor_)->now() + long_replay_turn;
}

bool replay_turn::is_slow(std::uint64_t remaining_records) const noexcept {
  const auto spent_ns = static_cast<double>((system_of(actor_)->now() - long_since_).count());
  const double done_share =
      1 - (static_cast<double>(remaining_records) / static_cast<double>(long_records_));
  const double expected_ns = done_share > 0 ? spent_ns / done_share : spent_ns;
  return expected_ns > static_cast<double>(tolerable_replay_time.count());
}

bool replay_turn::is_shard_closing() const noexcept {
  return storage_of(*fencing_token_of(actor_)).wakes().is_closing();
}

bool replay_turn::is_needed(replay_moment moment) const {
  return !*is_needed_ || (*is_needed_)(moment);
}

}  // namespace casty::detail
