/// @file
/// Tracks which threads are about to push to which inbox. This lets actors migrate between workers
/// without reordering the messages of a sender.
///
/// @source  Michael 2004, "Hazard pointers: safe memory reclamation for lock-free objects":
///          the same announcement, of an inbox instead of a node.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "core/assert.hpp"
#include "runtime/state/cell.hpp"
#include "runtime/state/inbox.hpp"

namespace casty::detail {

// The field `owner` of a cell points to an inbox, and has two marks in its lowest bits. The lowest
// bit is set while the actor migrates to that inbox. The next bit is set after the actor has
// arrived, until its early messages are delivered. With either mark, the worker of the inbox does
// not treat the actor as its own yet.
[[nodiscard]] inline worker_inbox* migrating_to(worker_inbox& home) noexcept {
  return reinterpret_cast<worker_inbox*>(reinterpret_cast<std::size_t>(&home) | 1U);
}
[[nodiscard]] inline worker_inbox* arriving_at(worker_inbox& home) noexcept {
  return reinterpret_cast<worker_inbox*>(reinterpret_cast<std::size_t>(&home) | 2U);
}
[[nodiscard]] inline worker_inbox* without_mark(worker_inbox* owner) noexcept {
  return reinterpret_cast<worker_inbox*>(reinterpret_cast<std::size_t>(owner) & ~std::size_t{3});
}
// The inbox of the worker on which an actor lives, or to which it migrates. Any thread may call
// this.
[[nodiscard]] inline worker_inbox* home_of(const cell* actor) noexcept {
  worker_inbox* owner = __atomic_load_n(&actor->owner, __ATOMIC_ACQUIRE);
  return owner == nullptr ? last_owner_of(actor) : without_mark(owner);
}

// Announces the send of one thread at a time. Never freed, because other threads may read it.
struct alignas(64) send_slot {
  std::atomic<const worker_inbox*> to{nullptr};
  std::atomic<std::uint64_t> since{0};  // the last migration epoch that the sender has read
  std::atomic<bool> is_taken{true};
  send_slot* next = nullptr;  // written before it is published
};
// Read by each send and rarely written, so it has its own cache line.
struct alignas(64) inflight_state {
  std::atomic<std::uint64_t> migrations{0};
  std::atomic<send_slot*> slots{nullptr};
};
extern constinit inflight_state inflight;
__attribute__((tls_model("initial-exec"))) extern constinit thread_local send_slot* own_slot;
[[nodiscard]] send_slot& take_first_slot() noexcept;
void return_slot(send_slot& taken) noexcept;

// One send to another worker: from reading the owner of the actor until the message is in the
// inbox. A thread runs one at a time, and does nothing but push in it.
//
// Invariants:
//  - Migrations are numbered. A sender (1) publishes the last number that it has read, (2)
//    publishes the inbox to which it will push, (3) reads `owner` again, and repeats (2) if `owner`
//    has changed.
//  - A worker that migrates actors (1) changes their `owner`, (2) takes the next number, (3) reads
//    what senders have published. All of these accesses are sequentially consistent.
//  - So a sender that has read this number also reads the new owner. The same holds for a sender
//    that publishes its inbox after the worker's step (3).
//  - The worker waits only for the sends that had begun before. Each of them ends after a few
//    instructions, whatever its thread sends next.
//  - A sender withdraws its announcement after the push, and before it wakes a worker. When none of
//    the earlier sends is left, all messages that were sent to the actors on this worker are in the
//    inbox.
class send_guard {
 public:
  explicit send_guard(const cell* actor) noexcept
      : slot_(own_slot == nullptr ? take_first_slot() : *own_slot),
        to_(without_mark(__atomic_load_n(&actor->owner, __ATOMIC_ACQUIRE))) {
    CASTY_ASSERT(slot_.to.load(std::memory_order_relaxed) == nullptr,
                 "a thread has one send at a time");
    slot_.since.store(inflight.migrations.load(std::memory_order_seq_cst),
                      std::memory_order_release);
    const worker_inbox* announced = nullptr;
    do {
      announced = to_;
      slot_.to.store(announced, std::memory_order_seq_cst);
      to_ = without_mark(__atomic_load_n(&actor->owner, __ATOMIC_SEQ_CST));
    } while (to_ != announced);
  }
  send_guard(const send_guard&) = delete;
  send_guard& operator=(const send_guard&) = delete;
  ~send_guard() {
    slot_.to.store(nullptr, std::memory_order_release);
    if (&slot_ != own_slot) [[unlikely]] {
      return_slot(slot_);
    }
  }

  // Null if the memory of the actor's cell was returned to the operating system.
  [[nodiscard]] worker_inbox* to() const noexcept { return to_; }

 private:
  send_slot& slot_;
  worker_inbox* to_;
};

/// Returns the number of a new migration. The `owner` of its actors has already changed.
[[nodiscard]] std::uint64_t next_migration_epoch() noexcept;
/// True while a thread that has read the old `owner` may still push to this inbox.
[[nodiscard]] bool has_inflight_sends(const worker_inbox& inbox, std::uint64_t epoch) noexcept;
/// The number of slots. It is the greatest number of threads that have used one at the same time.
[[nodiscard]] std::size_t send_slots() noexcept;

}  // namespace casty::detail
