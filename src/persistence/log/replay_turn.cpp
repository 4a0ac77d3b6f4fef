#include "persistence/log/replay_turn.hpp"

#include <utility>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/detail/entity_base.hpp"
#include "persistence/log/replay_line.hpp"
#include "persistence/messages/wake_host.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/messaging/ask_queue.hpp"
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
           (posted->is_queued_work() || posted->is<wake_up_task, receipt_task, rebuild_task>());
  }
  return type.is_own && type.name.starts_with("watched<");
}

// One wait in the `replay_line`. It also ends when the entity stops.
class replay_ticket {
 public:
  replay_ticket(replay_line& line, ask_queue* asks) noexcept
      : line_(&line), asks_(asks), number_(line.draw_ticket()) {
    if (asks_ != nullptr) {
      asks_->set_replay_ticket(number_);
    }
  }
  replay_ticket(const replay_ticket&) = delete;
  replay_ticket& operator=(const replay_ticket&) = delete;
  ~replay_ticket() {
    line_->end_wait();
    if (asks_ != nullptr) {
      asks_->set_replay_ticket(0);
    }
  }

  [[nodiscard]] duration expected_wait() const noexcept { return line_->expected_wait(number_); }

 private:
  replay_line* line_;
  ask_queue* asks_;
  std::uint64_t number_;
};

}  // namespace

bool leave_to_next_owner(cell* entity) noexcept {
  return return_requests(entity, &is_repeated_by_casty);
}

replay_turn::~replay_turn() {
  if (is_long()) {
    end_turn();
    estimate_work(0);
    --places_->meter->long_replays;
  }
}

void replay_turn::end_turn() noexcept {
  if (const std::optional<duration> began = std::exchange(turn_began_at_, std::nullopt)) {
    const duration length = system_of(actor_)->now() - *began;
    places_->line->note_turn(length);
    in_ended_turns_ = in_ended_turns_ + length;
  }
  place_ = {};
}

// Later pages may be in the cache already, so only a part of the computed time counts.
void replay_turn::estimate_work(std::uint64_t remaining_records) noexcept {
  constexpr double certain_share = 0.5;
  const duration spent =
      in_ended_turns_ + (turn_began_at_ ? system_of(actor_)->now() - *turn_began_at_ : duration());
  if (asks_ != nullptr && spent >= long_replay_turn && remaining_records < long_records_) {
    const double rest = static_cast<double>(remaining_records) /
                        static_cast<double>(long_records_ - remaining_records);
    asks_->set_replay_work(duration::nanoseconds(
        static_cast<std::int64_t>(static_cast<double>(spent.count()) * rest * certain_share)));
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
  estimate_work(remaining_records);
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
             (!turn_began_at_ || system_of(actor_)->now() - *turn_began_at_ >= long_replay_turn)) {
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
  end_turn();
  co_return co_await begin();
}

// A shard that closes grants the requests that exist. So the check comes after the request.
task<void> replay_turn::queue_as_long() {
  end_turn();
  if (asks_ == nullptr) {
    asks_ = ask_queue_of(actor_);
  }
  const std::shared_ptr<ask_queue> asks = asks_;
  const replay_ticket ticket(*places_->line, asks.get());
  place_wait queuing(actor_, *places_->long_replays, places_->shard);
  if (is_shard_closing()) {
    places_->long_replays->grant_all(places_->shard);
  } else if (asks != nullptr) {
    const duration wait = ticket.expected_wait() + asks->replay_work();
    if (wait > replay_line::wait_in_mailbox_max) {
      return_requests_for_replay(actor_, wait);
    }
  }
  (void)co_await queuing;
  place_ = queuing.take();
  turn_began_at_ = system_of(actor_)->now();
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
