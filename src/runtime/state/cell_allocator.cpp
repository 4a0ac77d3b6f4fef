// Allocates cells in chunks that are mapped once and never unmapped, because a stale ref must find
// a generation to compare with.
//
// When all cells of a chunk are dead, its memory returns to the operating system, except for the
// first page. A stale ref then reads generation 0, which no living actor has. The chunk keeps the
// greatest generation of its cells, and new cells continue after it.
//
// A chunk with a cell whose generations are nearly used up is not released: all its cells would
// have to continue after that generation.
#include <algorithm>
#include <mutex>
#include <new>
#include <utility>

#include "casty/core/detail/context_place.hpp"
#include "core/fork_locks.hpp"
#include "runtime/memory/aligned_mmap.hpp"
#include "runtime/memory/sanitizers.hpp"
#include "runtime/memory/thread_cache.hpp"
#include "runtime/memory/trim.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

namespace {

constexpr std::size_t chunk_bytes = cell_chunk_bytes;
constexpr unsigned chunk_bits = 12;  // a chunk uses at most 2^12 cell numbers
constexpr std::size_t chunks_max = 1U << (32 - chunk_bits);

using cell_group = mapped_group<chunk_bytes / sizeof(cell)>;

struct chunk {
  cell_group group;
  std::uint32_t number;
  std::uint32_t generation;  // the greatest of its cells when its memory was released
  worker_inbox* last_owner;  // of a cell at that time

  [[nodiscard]] cell* first() noexcept { return reinterpret_cast<cell*>(this + 1); }
};

constexpr std::size_t chunk_cells = (contexts_offset - sizeof(chunk)) / sizeof(cell);
static_assert(sizeof(cell) == cell_bytes);
static_assert(chunk_cells < (1U << chunk_bits));

// Written under the lock. A thread that has a cell's number may read the entry of its chunk.
std::atomic<chunk*> chunks[chunks_max];
std::mutex chunks_mutex;
std::uint32_t chunks_used = 1;     // no cell has the number 0
chunk* chunks_released = nullptr;  // linked by `group.next`

[[nodiscard]] chunk& chunk_of(const cell* actor) noexcept {
  return *reinterpret_cast<chunk*>(reinterpret_cast<std::size_t>(actor) / chunk_bytes *
                                   chunk_bytes);
}

chunk* take_chunk() {
  const std::lock_guard lock(chunks_mutex);
  count_fresh_slab();
  if (chunks_released != nullptr) {
    return std::exchange(chunks_released, reinterpret_cast<chunk*>(chunks_released->group.next));
  }
  if (chunks_used == chunks_max) {
    throw std::bad_alloc();
  }
  auto* made = ::new (map_aligned(chunk_bytes, chunk_bytes)) chunk{};
  search_for_pointers(made, chunk_bytes);
  made->group.capacity = chunk_cells;
  made->number = chunks_used;
  chunks[chunks_used++].store(made, std::memory_order_release);
  return made;
}

[[nodiscard]] bool has_system(const worker_inbox* home) noexcept {
  return home != nullptr && __atomic_load_n(&home->system, __ATOMIC_ACQUIRE) != nullptr;
}

// The owner that stale refs lead to. Cells of several systems may have been in the chunk: an owner
// whose system still exists is preferred.
[[nodiscard]] worker_inbox* owner_to_remember(chunk& idle) noexcept {
  worker_inbox* other = idle.last_owner;  // of cells that were not used after the last release
  for (cell* each = idle.first(); each != idle.first() + chunk_cells; ++each) {
    worker_inbox* owner = load(each->owner);
    if (has_system(owner)) {
      return owner;
    }
    other = owner != nullptr && !has_system(other) ? owner : other;
  }
  return other;
}

// False if a cell of the chunk has nearly used up its generations. The chunk is then not released,
// so that the other cells keep their own generations.
[[nodiscard]] bool has_generations_left(chunk& idle) noexcept {
  std::uint32_t greatest = idle.generation;
  for (cell* each = idle.first(); each != idle.first() + chunk_cells; ++each) {
    greatest = std::max(greatest, load(each->generation));
  }
  if (greatest >= UINT32_MAX - 1) {
    return false;
  }
  idle.generation = greatest;
  return true;
}

void release_chunk(chunk& idle) noexcept {
  __atomic_store_n(&idle.last_owner, owner_to_remember(idle), __ATOMIC_RELEASE);
  release_pages(idle.first(), chunk_bytes - sizeof(chunk));
  const std::lock_guard lock(chunks_mutex);
  idle.group.next = reinterpret_cast<cell_group*>(chunks_released);
  chunks_released = &idle;
}

// Dead cells are linked through a field that stale refs do not read.
struct cell_traits {
  using thing = cell;
  using group = cell_group;
  static constexpr unsigned kept_max = things_kept_max;
  static cell*& next(cell* dead) noexcept { return dead->run_next; }
  static cell_group& group_of(cell* dead) noexcept { return chunk_of(dead).group; }
  static unsigned position_of(cell* dead) noexcept {
    return static_cast<unsigned>(dead - chunk_of(dead).first());
  }
  static cell* at(cell_group& group, unsigned position) noexcept {
    return reinterpret_cast<chunk&>(group).first() + position;
  }
  static constexpr unsigned group_max = chunk_cells;
  static bool may_release(cell_group& idle) noexcept {
    return has_generations_left(reinterpret_cast<chunk&>(idle));
  }
  static void release(cell_group& idle) noexcept { release_chunk(reinterpret_cast<chunk&>(idle)); }
};

constinit depot<cell_traits> shared_cells;
constinit trim_threshold<cell_traits> threshold;

[[gnu::constructor]] void hold_cells_during_fork() {
  hold_during_fork(chunks_mutex);
  shared_cells.hold_during_fork();
}

struct thread_cells {
  free_chain<cell> free;
  cell* fresh = nullptr;
  cell* fresh_end = nullptr;

  ~thread_cells();

  cell* take() {
    if (free.first != nullptr) [[likely]] {
      cell* dead = free.first;
      free.first = dead->run_next;
      --free.count;
      return dead;
    }
    return take_slowly();
  }
  [[gnu::noinline]] cell* take_slowly() {
    if (restock(free, shared_cells)) {
      return take();
    }
    if (fresh == fresh_end) {
      chunk* mapped = take_chunk();
      fresh = mapped->first();
      fresh_end = fresh + chunk_cells;
    }
    return fresh++;
  }
};

__attribute__((tls_model("initial-exec"))) constinit thread_local thread_cells* own_cells = nullptr;
__attribute__((tls_model("initial-exec"))) constinit thread_local bool cells_have_ended = false;

thread_cells::~thread_cells() {
  for (; fresh != fresh_end; ++fresh) {
    give(fresh, free, shared_cells);
  }
  give_all(free, shared_cells);
  own_cells = nullptr;
  cells_have_ended = true;
}

void register_thread() {
  thread_local thread_cells cells;
  own_cells = &cells;
}

// The first cell that a thread takes or returns registers the thread. While a thread ends, after
// its cache has been destroyed, each call uses a temporary cache.
[[gnu::noinline]] cell* take_unregistered() {
  if (cells_have_ended) {
    thread_cells temporary;
    return temporary.take();
  }
  register_thread();
  return own_cells->take();
}
[[gnu::noinline]] void give_unregistered(cell* dead) noexcept {
  if (cells_have_ended) {
    thread_cells temporary;
    give(dead, temporary.free, shared_cells);
    return;
  }
  register_thread();
  give(dead, own_cells->free, shared_cells);
}

}  // namespace

cell* allocate_cell() {
  cell* made = own_cells != nullptr ? own_cells->take() : take_unregistered();
  unpoison(made->slot, slot_bytes);
  made->operations = nullptr;
  ::new (&made->mail) envelope_queue;
  made->run_next = nullptr;
  made->rare = nullptr;
  made->flags = 0;
  store(made->permits, 0U);
  made->next_sibling = 0;
  made->previous_sibling = 0;
  if (load(made->generation) == 0) [[unlikely]] {
    store(made->generation, chunk_of(made).generation + 1);
  }
  return made;
}

// The counter belongs to the process, because a simulation has several systems. It ends at half of
// the range, so that it never uses up the generations of a cell.
void assign_ascending_generation(cell* actor) noexcept {
  constexpr std::uint32_t ascending_max = UINT32_MAX / 2;
  static constinit std::atomic<std::uint32_t> last_assigned{0};
  std::uint32_t last = last_assigned.load(std::memory_order_relaxed);
  std::uint32_t next = 0;
  do {
    next = std::max(last + 1, load(actor->generation));
    if (next > ascending_max) {
      return;
    }
  } while (!last_assigned.compare_exchange_weak(last, next, std::memory_order_relaxed));
  store(actor->generation, next);
}

void free_cell(cell* actor) noexcept {
  poison(actor->slot, slot_bytes);
  // A cell whose generations are used up is never used again.
  if (load(actor->generation) == UINT32_MAX) [[unlikely]] {
    return;
  }
  if (own_cells != nullptr) [[likely]] {
    give(actor, own_cells->free, shared_cells);
  } else {
    give_unregistered(actor);
  }
}

std::uint32_t cell_number(const cell* actor) noexcept {
  chunk& chunk = chunk_of(actor);
  return (chunk.number << chunk_bits) | static_cast<std::uint32_t>(actor - chunk.first());
}

worker_inbox* last_owner_of(const cell* released) noexcept {
  return __atomic_load_n(&chunk_of(released).last_owner, __ATOMIC_ACQUIRE);
}

void return_own_cells(unsigned count_min) noexcept {
  if (own_cells != nullptr && own_cells->free.count >= count_min) {
    give_all(own_cells->free, shared_cells);
  }
}

void count_idle_cells(trim_counts& counts) noexcept {
  threshold.consider(shared_cells, sizeof(cell), counts);
}

bool release_idle_cells(trim_counts& counts) noexcept {
  return threshold.continue_trim(shared_cells, counts);
}

cell* cell_at(std::uint32_t number) noexcept {
  chunk* chunk = chunks[number >> chunk_bits].load(std::memory_order_relaxed);
  return chunk->first() + (number & ((1U << chunk_bits) - 1));
}

}  // namespace casty::detail
