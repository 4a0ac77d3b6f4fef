#include "runtime/state/timer_wheel.hpp"

#include <bit>

#include "casty/core/duration.hpp"

namespace casty::detail {

timer_wheel::timer_wheel() noexcept {
  for (auto& level : heads_) {
    for (timer_node& head : level) {
      head.next = &head;
      head.previous = &head;
    }
  }
  spans_.next = &spans_;
  spans_.previous = &spans_;
}

void timer_wheel::begin_all_spans(std::int64_t now) noexcept {
  while (spans_.next != &spans_) {
    timer_node& timer = *spans_.next;
    unlink(timer);
    const duration due = duration::nanoseconds(now) + duration::nanoseconds(~timer.due);
    __atomic_store_n(&timer.due, due.count(), __ATOMIC_RELAXED);
    set(timer);
  }
}

// A timer stands on the level of the highest digit in which its due time differs from `now_`. It
// moves to a lower level when `now_` reaches that digit.
void timer_wheel::set(timer_node& timer) noexcept {
  const std::int64_t due = std::max(timer.due, now_);
  const auto differing = static_cast<std::uint64_t>(due ^ now_) | (slots - 1U);
  const int level = (63 - std::countl_zero(differing)) / slot_bits;
  const int slot = static_cast<int>((due >> (level * slot_bits)) & (slots - 1));
  occupied_[static_cast<std::size_t>(level)] |= std::uint64_t{1} << slot;
  timer_node& head = head_at({level, slot, 0});
  head.due = is_empty(head) ? due : std::min(head.due, due);
  none_before_ = std::min(none_before_, due);
  link_last(head, timer);
}

bool timer_wheel::first_place(place& found) noexcept {
  for (int level = 0; level < levels; ++level) {
    std::uint64_t& occupied = occupied_[static_cast<std::size_t>(level)];
    while (occupied != 0) {
      // All timers of a level are in slots after the present one: there is no wrap-around.
      const int slot = std::countr_zero(occupied);
      const int shift = level * slot_bits;
      const std::int64_t above = level + 1 == levels ? 0 : now_ >> (shift + slot_bits);
      found = {level, slot, ((above << slot_bits) | slot) << shift};
      if (!is_empty(head_at(found))) {
        return true;
      }
      occupied &= occupied - 1;
    }
  }
  return false;
}

timer_node* timer_wheel::pop_due(std::int64_t now) noexcept {
  place found;
  while (first_place(found) && found.begin <= now) {
    now_ = found.begin;
    timer_node& head = head_at(found);
    if (found.level == 0) {
      timer_node* due = head.next;
      unlink(*due);
      return due;
    }
    // Each timer of the slot goes to a lower level.
    timer_node moving;
    moving.next = head.next;
    moving.previous = head.previous;
    moving.next->previous = &moving;
    moving.previous->next = &moving;
    head.next = &head;
    head.previous = &head;
    while (!is_empty(moving)) {
      timer_node& timer = *moving.next;
      unlink(timer);
      set(timer);
    }
  }
  now_ = std::max(now_, now);
  none_before_ = earliest();
  return nullptr;
}

std::int64_t timer_wheel::earliest() noexcept {
  place found;
  return first_place(found) ? head_at(found).due : INT64_MAX;
}

std::int64_t timer_wheel::next_due() noexcept { return is_empty(spans_) ? earliest() : INT64_MIN; }

}  // namespace casty::detail
