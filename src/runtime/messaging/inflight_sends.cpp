#include "runtime/messaging/inflight_sends.hpp"

#include <utility>

namespace casty::detail {

constinit inflight_state inflight;
__attribute__((tls_model("initial-exec"))) constinit thread_local send_slot* own_slot = nullptr;

namespace {

constinit thread_local bool has_ended = false;

send_slot& take_slot() {
  for (send_slot* each = inflight.slots.load(std::memory_order_acquire); each != nullptr;
       each = each->next) {
    bool is_taken = false;
    if (each->is_taken.compare_exchange_strong(is_taken, true, std::memory_order_acq_rel)) {
      return *each;
    }
  }
  auto* made = new send_slot;
  made->next = inflight.slots.load(std::memory_order_relaxed);
  while (!inflight.slots.compare_exchange_weak(made->next, made, std::memory_order_seq_cst,
                                               std::memory_order_relaxed)) {
  }
  return *made;
}

// A thread keeps its slot from its first send to its end.
struct send_slot_owner {
  send_slot_owner() noexcept { own_slot = &take_slot(); }
  send_slot_owner(const send_slot_owner&) = delete;
  send_slot_owner& operator=(const send_slot_owner&) = delete;
  ~send_slot_owner() {
    return_slot(*std::exchange(own_slot, nullptr));
    has_ended = true;
  }
};

}  // namespace

[[gnu::noinline]] send_slot& take_first_slot() noexcept {
  if (has_ended) {
    return take_slot();  // for this send only
  }
  thread_local const send_slot_owner owner;
  return *own_slot;
}

void return_slot(send_slot& taken) noexcept {
  taken.is_taken.store(false, std::memory_order_release);
}

std::uint64_t next_migration_epoch() noexcept {
  return inflight.migrations.fetch_add(1, std::memory_order_seq_cst) + 1;
}

bool has_inflight_sends(const worker_inbox& inbox, std::uint64_t epoch) noexcept {
  for (const send_slot* each = inflight.slots.load(std::memory_order_seq_cst); each != nullptr;
       each = each->next) {
    // Read in this order, `since` belongs to the announced send or to a later one. If a later send
    // has an older epoch, so has the announced one.
    if (each->to.load(std::memory_order_seq_cst) == &inbox &&
        each->since.load(std::memory_order_acquire) < epoch) {
      return true;
    }
  }
  return false;
}

std::size_t send_slots() noexcept {
  std::size_t count = 0;
  for (const send_slot* each = inflight.slots.load(std::memory_order_acquire); each != nullptr;
       each = each->next) {
    ++count;
  }
  return count;
}

}  // namespace casty::detail
