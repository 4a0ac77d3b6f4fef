// The block pool: memory for messages, asks, coroutine frames and large closures.
#include <cstdint>
#include <mutex>
#include <new>
#include <utility>
#include <vector>

#include "casty/core/detail/block.hpp"
#include "core/fork_locks.hpp"
#include "runtime/memory/aligned_mmap.hpp"
#include "runtime/memory/sanitizers.hpp"
#include "runtime/memory/thread_cache.hpp"
#include "runtime/memory/trim.hpp"

namespace casty::detail {

namespace {

std::atomic<std::uint64_t> slabs_taken{0};

}  // namespace

std::uint64_t fresh_slabs() noexcept { return slabs_taken.load(std::memory_order_relaxed); }
void count_fresh_slab() noexcept { slabs_taken.fetch_add(1, std::memory_order_relaxed); }

namespace {

void* allocate_directly(std::uint32_t bytes) {
  return ::operator new(bytes, std::align_val_t(block_unit));
}
void free_directly(void* block) noexcept { ::operator delete(block, std::align_val_t(block_unit)); }

constexpr std::size_t slab_bytes = 64 * 1024;  // also its alignment
constexpr std::size_t region_bytes = 16 * slab_bytes;

using slab = mapped_group<slab_bytes / block_unit>;
// The blocks begin after the head, on a cache line of their own.
constexpr std::size_t head_bytes = std::size_t{units_of(sizeof(slab))} * block_unit;

void release_slab(slab& idle) noexcept;

struct block_traits {
  using thing = idle_block;
  using group = slab;
  static constexpr unsigned kept_max = things_kept_max;
  static thing*& next(thing* block) noexcept { return block->next; }
  static slab& group_of(thing* block) noexcept {
    return *reinterpret_cast<slab*>(reinterpret_cast<std::size_t>(block) / slab_bytes * slab_bytes);
  }
  static unsigned position_of(thing* block) noexcept {
    return static_cast<unsigned>(reinterpret_cast<std::size_t>(block) % slab_bytes / block_unit);
  }
  static thing* at(slab& slab, unsigned position) noexcept {
    return reinterpret_cast<thing*>(reinterpret_cast<unsigned char*>(&slab) +
                                    std::size_t{position} * block_unit);
  }
  static constexpr unsigned group_max = (slab_bytes - head_bytes) / block_unit;
  static bool may_release(slab&) noexcept { return true; }
  static void release(slab& idle) noexcept { release_slab(idle); }
};

constinit depot<block_traits> depots[pooled_units];
constinit trim_threshold<block_traits> thresholds[pooled_units];

// Slabs without memory behind them, which can be used again for blocks of any size. They stay
// mapped until the process ends, because a thread with a stale pointer may still read them.
struct slab_table {
  std::mutex mutex;
  std::vector<void*> unused;
  std::size_t mapped = 0;
};

slab_table& slabs() {
  static auto* const table = new slab_table;  // never destroyed: static destructors may send
  return *table;
}

[[gnu::constructor]] void hold_blocks_during_fork() {
  hold_during_fork(slabs().mutex);
  for (auto& each : depots) {
    each.hold_during_fork();
  }
}

// The caller holds the lock.
void map_region(slab_table& table) {
  table.unused.reserve(table.mapped + region_bytes / slab_bytes);  // so that a release cannot fail
  unsigned char* begin = map_aligned(region_bytes, slab_bytes);
  table.mapped += region_bytes / slab_bytes;
  for (std::size_t at = region_bytes; at != 0; at -= slab_bytes) {
    table.unused.push_back(begin + at - slab_bytes);
  }
}

// Returns the address of the first block.
unsigned char* take_slab(std::size_t size) {
  slab_table& table = slabs();
  const std::lock_guard lock(table.mutex);
  if (table.unused.empty()) {
    map_region(table);
  }
  void* memory = table.unused.back();
  table.unused.pop_back();
  count_fresh_slab();
  auto* made = ::new (memory) slab{};
  made->capacity = static_cast<unsigned>((slab_bytes - head_bytes) / size);
  return static_cast<unsigned char*>(memory) + head_bytes;
}

void release_slab(slab& idle) noexcept {
  release_pages(&idle, slab_bytes);
  slab_table& table = slabs();
  const std::lock_guard lock(table.mutex);
  table.unused.push_back(&idle);
}

// A variable of its own, because it is read after the destruction of `thread_blocks`.
__attribute__((tls_model("initial-exec"))) constinit thread_local bool have_ended = false;

// The unused part of the newest slab of each size. At the end of the thread, the destructor returns
// all blocks of the thread to the depots.
struct thread_blocks {
  unsigned char* fresh[pooled_units] = {};
  unsigned char* fresh_end[pooled_units] = {};

  thread_blocks() noexcept { count_from(0); }
  ~thread_blocks();

  static void count_from(unsigned count) noexcept {
    for (unsigned index = 0; index < pooled_units; ++index) {
      own_blocks[index].count = count;
    }
  }
};

thread_blocks& own_thread_blocks() {
  __attribute__((tls_model("initial-exec"))) thread_local thread_blocks blocks;
  return blocks;
}

void put(void* block, unsigned index) noexcept {
  give(static_cast<idle_block*>(block), own_blocks[index], depots[index]);
}

thread_blocks::~thread_blocks() {
  for (unsigned index = 0; index < pooled_units; ++index) {
    const std::size_t bytes = (std::size_t{index} + 1) * block_unit;
    for (; fresh[index] != fresh_end[index]; fresh[index] += bytes) {
      put(fresh[index], index);
    }
    give_all(own_blocks[index], depots[index]);
    own_blocks[index].first = nullptr;
  }
  count_from(unregistered);
  have_ended = true;
}

// For the first block that a thread frees, and for blocks that it frees after the end of its cache.
// If blocks bypass the pool, no thread registers, so the usual path needs no check for that.
[[gnu::noinline]] void put_unregistered(void* block, unsigned index) noexcept {
  if (blocks_bypass_the_pool()) {
    free_directly(block);
    return;
  }
  if (!have_ended) {
    (void)own_thread_blocks();
    put(block, index);
    return;
  }
  free_chain<idle_block> alone;
  give(static_cast<idle_block*>(block), alone, depots[index]);
  give_all(alone, depots[index]);
}

// Allocates a block after the end of the thread's cache. The rest of the batch goes back to the
// depot.
[[gnu::noinline]] void* take_one(unsigned index) {
  free_chain<idle_block> alone;
  void* taken = nullptr;
  if (restock(alone, depots[index])) {
    taken = std::exchange(alone.first, alone.first->next);
    --alone.count;
  } else {
    const std::size_t size = (std::size_t{index} + 1) * block_unit;
    unsigned char* fresh = take_slab(size);
    taken = fresh;
    for (std::size_t left = (slab_bytes - head_bytes) / size - 1; left != 0; --left) {
      fresh += size;
      give(reinterpret_cast<idle_block*>(fresh), alone, depots[index]);
    }
  }
  give_all(alone, depots[index]);
  return taken;
}

}  // namespace

__attribute__((tls_model("initial-exec"))) constinit thread_local free_chain<idle_block>
    own_blocks[pooled_units + 1] = {
        {nullptr, unregistered}, {nullptr, unregistered}, {nullptr, unregistered},
        {nullptr, unregistered}, {nullptr, unregistered}, {nullptr, unregistered},
        {nullptr, unregistered}, {nullptr, unregistered}, {nullptr, unregistered}};

void* allocate_block_slowly(std::uint32_t bytes) {
  if (units_of(bytes) > pooled_units || blocks_bypass_the_pool()) {
    return allocate_directly(bytes);
  }
  const unsigned index = units_of(bytes) - 1;
  if (have_ended) [[unlikely]] {
    return take_one(index);
  }
  thread_blocks& blocks = own_thread_blocks();
  if (restock(own_blocks[index], depots[index])) {
    return allocate_block(bytes);
  }
  const std::size_t size = std::size_t{units_of(bytes)} * block_unit;
  if (static_cast<std::size_t>(blocks.fresh_end[index] - blocks.fresh[index]) < size) {
    blocks.fresh[index] = take_slab(size);
    blocks.fresh_end[index] = blocks.fresh[index] + (slab_bytes - head_bytes) / size * size;
  }
  return std::exchange(blocks.fresh[index], blocks.fresh[index] + size);
}

void return_own_blocks() noexcept {
  for (unsigned index = 0; index < pooled_units; ++index) {
    if (own_blocks[index].count != unregistered) {
      give_all(own_blocks[index], depots[index]);
    }
  }
}

void count_idle_blocks(trim_counts& counts) noexcept {
  for (unsigned index = 0; index < pooled_units; ++index) {
    thresholds[index].consider(depots[index], (std::size_t{index} + 1) * block_unit, counts);
  }
}

bool release_idle_blocks(trim_counts& counts) noexcept {
  for (unsigned index = 0; index < pooled_units; ++index) {
    if (thresholds[index].continue_trim(depots[index], counts)) {
      return true;
    }
  }
  return false;
}

void free_block(void* block, std::uint32_t bytes) noexcept {
  if (units_of(bytes) > pooled_units) [[unlikely]] {
    free_directly(block);
    return;
  }
  const unsigned index = units_of(bytes) - 1;
  if (own_blocks[index].count == unregistered) [[unlikely]] {
    put_unregistered(block, index);
  } else {
    put(block, index);
  }
}

}  // namespace casty::detail
