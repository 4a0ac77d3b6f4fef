// Tables that translate a position in the protocol of a narrowed ref into the position in
// the protocol that its actor was spawned with. Interned, so that a ref carries a number.
#include <array>
#include <atomic>
#include <map>
#include <mutex>
#include <vector>

#include "casty/core/ref.hpp"
#include "core/fork_locks.hpp"

namespace casty::detail {

namespace {

// Read without a lock: a table is written before its number is returned, and never changes.
constexpr std::uint32_t tables_max = 1U << 16;

struct registry {
  std::mutex mutex;
  std::map<std::vector<std::uint16_t>, std::uint32_t> numbers;
  std::uint32_t used = 1;  // 0: nothing to translate
};

registry& tables() {
  static auto* const tables = new registry;  // never destroyed: static destructors may use refs
  return *tables;
}

[[gnu::constructor]] void hold_tables_during_fork() { hold_during_fork(tables().mutex); }

std::array<std::atomic<const std::uint16_t*>, tables_max> by_number;

}  // namespace

std::uint16_t translate(std::uint32_t table, unsigned position) noexcept {
  const std::uint32_t number = table & ~may_be_full;
  return number == 0 ? static_cast<std::uint16_t>(position)
                     : by_number[number].load(std::memory_order_acquire)[position];
}

std::uint32_t intern_table(std::uint32_t table, const std::uint16_t* step, unsigned size) {
  std::vector<std::uint16_t> whole(step, step + size);
  if (table != 0) {
    for (std::uint16_t& position : whole) {
      position = translate(table, position);
    }
  }
  registry& known = tables();
  const std::lock_guard lock(known.mutex);
  const auto [entry, is_new] = known.numbers.try_emplace(std::move(whole), known.used);
  if (is_new) {
    if (known.used == tables_max) {
      known.numbers.erase(entry);
      throw error(errc::bad_argument, "more than 65535 ways to narrow a ref in one program");
    }
    by_number[known.used].store(entry->first.data(), std::memory_order_release);
    ++known.used;
  }
  return entry->second | (table & may_be_full);
}

}  // namespace casty::detail
