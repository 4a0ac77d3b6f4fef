/// @file
/// The counters with which senders on any thread take the permits of a mailbox with backpressure.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "runtime/state/cell.hpp"

namespace casty::detail {

// The permits of a mailbox with backpressure, which senders take from any thread. Never freed,
// because a stale ref may lead to a counter.
//
// Invariants:
//  - The upper half of `state` is a ticket, new for each actor that has the counter. It is 0 while
//    no actor has the counter, or the actor accepts no more messages. Only the actor's thread
//    changes it.
//  - The lower half counts the messages that have a permit and were not taken from the mailbox yet.
//  - A sender reads `state`, then checks that the actor is alive and has this counter. If so, the
//    ticket that it has read belongs to this actor, and a CAS from that state counts for this actor
//    or fails.
//  - `urgent_state` is the same for urgent messages.
struct permit_counter {
  void reset(std::uint32_t ticket) noexcept {
    state.store(std::uint64_t{ticket} << 32, std::memory_order_release);
    urgent_state.store(std::uint64_t{ticket} << 32, std::memory_order_release);
  }

  std::atomic<std::uint64_t> state{0};
  std::atomic<std::uint64_t> urgent_state{0};
  std::atomic<std::uint32_t> capacity{0};
  std::atomic<std::uint32_t> tell_capacity{0};  // higher for a proxy: see `set_tell_capacity`
  std::atomic<bool> throws{false};              // `overflow::throw_error`
  std::atomic<bool> is_own{false};              // see `bind_mailbox`
  std::atomic<bool> is_relay{false};            // see send_receipts.hpp
  std::atomic<std::int64_t> logs_again_at{0};   // overflows after this time are logged again
};

inline constexpr unsigned counter_bits = 12;
inline constexpr std::size_t counter_chunk_size = std::size_t{1} << counter_bits;
inline constexpr std::size_t counter_chunks_max = std::size_t{1} << (32 - counter_bits);

// Written under the lock. A thread that has a counter's number may read the entry of its chunk.
[[gnu::visibility("hidden")]] extern std::array<permit_counter*, counter_chunks_max> counter_chunks;

[[nodiscard]] std::uint32_t take_counter(std::uint32_t capacity, bool throws, bool is_own);
void give_back_counter(std::uint32_t number) noexcept;

[[nodiscard]] inline permit_counter& counter_at(std::uint32_t number) noexcept {
  return __atomic_load_n(&counter_chunks[number >> counter_bits],
                         __ATOMIC_ACQUIRE)[number & (counter_chunk_size - 1)];
}

// 0 if the actor has no counter.
[[nodiscard]] inline std::uint32_t counter_number_of(const cell* actor) noexcept {
  const std::uint32_t number = __atomic_load_n(&actor->permits, __ATOMIC_ACQUIRE);
  return number == drops_in_transit ? 0 : number;
}

enum class permit_state : std::uint8_t { reserved, full, gone };

[[nodiscard]] inline bool has_counter(const actor_handle& actor, std::uint32_t number) noexcept {
  return __atomic_load_n(&actor.actor->permits, __ATOMIC_ACQUIRE) == number &&
         __atomic_load_n(&actor.actor->generation, __ATOMIC_ACQUIRE) == actor.generation;
}

constexpr std::uint32_t count_in(std::uint64_t state) noexcept {
  return static_cast<std::uint32_t>(state);
}

using counter_limit = std::atomic<std::uint32_t> permit_counter::*;

inline permit_state reserve(const actor_handle& to, bool is_urgent,
                            counter_limit limit = &permit_counter::capacity) noexcept {
  const std::uint32_t number = counter_number_of(to.actor);
  if (number == 0) {
    return permit_state::gone;
  }
  permit_counter& word = counter_at(number);
  std::atomic<std::uint64_t>& state = is_urgent ? word.urgent_state : word.state;
  std::uint64_t seen = state.load(std::memory_order_acquire);
  do {
    if (seen >> 32 == 0 || !has_counter(to, number)) {
      return permit_state::gone;
    }
    if (count_in(seen) >= (word.*limit).load(std::memory_order_relaxed)) {
      return permit_state::full;
    }
  } while (!state.compare_exchange_weak(seen, seen + 1, std::memory_order_acq_rel,
                                        std::memory_order_acquire));
  return permit_state::reserved;
}

// For a sender that can neither wait nor keep its message.
inline permit_state reserve_for_tell(const actor_handle& to, bool is_urgent) noexcept {
  return reserve(to, is_urgent, &permit_counter::tell_capacity);
}

[[nodiscard]] inline bool is_full(const actor_handle& actor, bool is_urgent) noexcept {
  const std::uint32_t number = counter_number_of(actor.actor);
  if (number == 0 || !has_counter(actor, number)) {
    return false;
  }
  const permit_counter& counter = counter_at(number);
  return count_in(is_urgent ? counter.urgent_state : counter.state) >= counter.capacity;
}

// Lets a `tell` to a mailbox with backpressure exceed the capacity that other sends obey.
void set_tell_capacity(const actor_handle& actor, std::uint32_t count) noexcept;

[[nodiscard]] inline bool throws_when_full(const actor_handle& actor) noexcept {
  const std::uint32_t number = counter_number_of(actor.actor);
  return number != 0 && counter_at(number).throws.load(std::memory_order_relaxed) &&
         has_counter(actor, number);
}

inline void unreserve(const actor_handle& to, bool is_urgent) noexcept {
  const std::uint32_t number = counter_number_of(to.actor);
  if (number == 0) {
    return;
  }
  permit_counter& word = counter_at(number);
  std::atomic<std::uint64_t>& state = is_urgent ? word.urgent_state : word.state;
  std::uint64_t seen = state.load(std::memory_order_acquire);
  while (count_in(seen) != 0 && has_counter(to, number) &&
         !state.compare_exchange_weak(seen, seen - 1, std::memory_order_acq_rel,
                                      std::memory_order_acquire)) {
  }
}

}  // namespace casty::detail
