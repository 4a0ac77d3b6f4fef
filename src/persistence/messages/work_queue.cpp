#include "persistence/messages/work_queue.hpp"

#include <algorithm>
#include <cstdint>

#include "casty/runtime/context.hpp"
#include "core/check.hpp"
#include "persistence/messages/entity_waker.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

constexpr std::int64_t turn_share = 4;  // a quarter
// Quick handlers can share a write within this time.
constexpr duration work_turn_min = duration::milliseconds(10);
constexpr unsigned steps_of_a_turn_max = 256;

// Repeated attempts have the same key. No delivery has the number zero, which outcomes use.
std::pair<delivery_number, std::string> key_in_queue(const entity_task& work) {
  if (const auto* const delivery = std::get_if<delivery_task>(&work)) {
    return {delivery->mark.number, delivery->mark.sender};
  }
  return {{}, std::get<outcome_task>(work).reminder_key};
}

}  // namespace

duration work_queue::now() const noexcept { return system_of(actor_)->now(); }

// A turn that a long command has delayed may catch up.
duration work_queue::next_turn_at(duration time) const noexcept {
  return due_at_ + duration::nanoseconds(turn_share * (time - began_at_).count());
}

void work_queue::add(const task_ptr& posted) {
  if (posted != nullptr && posted->is_queued_work()) {
    const auto [known, is_new] =
        deliveries_.insert_or_assign(key_in_queue(posted->content), posted);
    if (is_new) {
      order_.push_back(known);
    }
    return;
  }
  wake_up& open = wake_up_ ? *wake_up_ : wake_up_.emplace(wake_up{});
  if (posted != nullptr) {
    open.tasks.push_back(posted);
  }
}

bool work_queue::take(const task_ptr& posted) {
  const duration time = now();
  const bool is_turn = posted != nullptr && posted->is<turn_task>();
  if (empty()) {
    due_at_ = std::max(due_at_, time);  // time without work gives no credit
  }
  if (!is_turn) {
    add(posted);
  }
  if (empty()) {
    return false;
  }
  const bool is_mailbox_idle = is_turn && !behind_mailbox_.is_queued() && !has_commands_;
  if (time < due_at_ && !is_mailbox_idle) {
    wait_behind_mailbox();
    return false;
  }
  due_at_ = std::min(due_at_, time);
  began_at_ = time;
  steps_ = 0;
  return true;
}

void work_queue::command_begins() {
  if (empty()) {
    return;
  }
  has_commands_ = true;
  if (!first_.is_queued() && now() >= due_at_) {
    first_.queue_first(make_turn());
  }
}

bool work_queue::continues() const noexcept {
  const duration time = now();
  return !empty() && steps_ < steps_of_a_turn_max &&
         (steps_ == 0 || time - began_at_ < work_turn_min || next_turn_at(time) <= time);
}

work_queue::task_ptr work_queue::begin_step() {
  CASTY_CHECK(!empty() && order_.size() == deliveries_.size(), "each delivery waits once");
  ++steps_;
  prefers_wake_up_ = !prefers_wake_up_;
  if (order_.empty() || (wake_up_ && prefers_wake_up_)) {
    return nullptr;
  }
  task_ptr first = std::move(deliveries_.extract(order_.front()).mapped());
  order_.pop_front();
  return first;
}

void work_queue::end_turn() {
  due_at_ = next_turn_at(now());
  has_commands_ = true;
  if (!empty()) {
    wait_behind_mailbox();
  }
}

void work_queue::wait_behind_mailbox() {
  if (!behind_mailbox_.is_queued()) {
    has_commands_ = false;
    behind_mailbox_.queue_last(make_turn());
  }
}

envelope* work_queue::make_turn() const {
  // Never destroyed: actors may still run after `main`.
  static const auto* const turn = new open_task{.content = turn_task{}};
  return seal_task(self_of(actor_), commands_, task_ptr(task_ptr(), turn));
}

void work_queue::fail_all() noexcept {
  order_.clear();
  for (const auto& [key, each] : std::exchange(deliveries_, {})) {
    each->fail(errc::unavailable);
  }
  if (const std::optional<wake_up> open = std::exchange(wake_up_, std::nullopt)) {
    for (const task_ptr& each : open->tasks) {
      each->fail(errc::unavailable);
    }
  }
}

}  // namespace casty::detail
