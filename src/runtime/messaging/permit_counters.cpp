#include "runtime/messaging/permit_counters.hpp"

#include <algorithm>
#include <mutex>
#include <new>
#include <vector>

#include "core/fork_locks.hpp"

namespace casty::detail {

namespace {

struct permit_table {
  std::mutex mutex;
  std::vector<std::uint32_t> free;
  std::uint32_t used = 1;  // 0: no counter
  std::uint32_t last_ticket = 0;
};

permit_table& permits() {
  static auto* const table = new permit_table;  // never destroyed: static destructors may send
  return *table;
}

[[gnu::constructor]] void hold_permits_during_fork() { hold_during_fork(permits().mutex); }

}  // namespace

constinit std::array<permit_counter*, counter_chunks_max> counter_chunks = {};

std::uint32_t take_counter(std::uint32_t capacity, bool throws, bool is_own) {
  permit_table& table = permits();
  const std::lock_guard lock(table.mutex);
  std::uint32_t number = 0;
  if (!table.free.empty()) {
    number = table.free.back();
    table.free.pop_back();
  } else {
    if (table.used == INT32_MAX) {
      throw std::bad_alloc();
    }
    permit_counter*& chunk = counter_chunks[table.used >> counter_bits];
    if (chunk == nullptr) {
      table.free.reserve(table.free.capacity() +
                         counter_chunk_size);  // so that giving back cannot fail
      __atomic_store_n(&chunk, new permit_counter[counter_chunk_size], __ATOMIC_RELEASE);
    }
    number = table.used++;
  }
  permit_counter& word = counter_at(number);
  word.capacity.store(capacity, std::memory_order_relaxed);
  word.tell_capacity.store(capacity, std::memory_order_relaxed);
  word.throws.store(throws, std::memory_order_relaxed);
  word.is_own.store(is_own, std::memory_order_relaxed);
  word.is_relay.store(false, std::memory_order_relaxed);
  word.logs_again_at.store(0, std::memory_order_relaxed);
  table.last_ticket += table.last_ticket == UINT32_MAX ? 2 : 1;
  word.reset(table.last_ticket);
  return number;
}

void set_tell_capacity(const actor_handle& actor, std::uint32_t count) noexcept {
  if (const std::uint32_t number = counter_number_of(actor.actor);
      number != 0 && has_counter(actor, number)) {
    permit_counter& word = counter_at(number);
    word.tell_capacity.store(std::max(count, word.capacity.load(std::memory_order_relaxed)),
                             std::memory_order_relaxed);
  }
}

void give_back_counter(std::uint32_t number) noexcept {
  permit_table& table = permits();
  const std::lock_guard lock(table.mutex);
  table.free.push_back(number);
}

}  // namespace casty::detail
