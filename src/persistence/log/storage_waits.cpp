#include "persistence/log/storage_waits.hpp"

#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_queue.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// For the log and the observer, which show the type of an awaited reply.
struct free_place {};

}  // namespace

// The grant is the end of the last `reply_to`. So it is never deferred, and is no dead letter if
// the actor has stopped.
place_wait::place_wait(cell* actor, place_pool& pool, std::uint32_t group) : granted_(nullptr) {
  if (!pool.is_full(group)) {
    place_ = pool.take(group);
    return;
  }
  granted_ = ask_handle(open_ask_for<free_place>(actor));
  cancel_timeout(granted_.get());
  place_ = pool.request(group, [waiter = reply_access::make<free_place>(granted_.get())] {});
}

storage_wait::storage_wait(cell* actor, bool is_recovery) noexcept : actor_(actor) {
  if (ask_queue* const asks = actor_->rare->asks.get()) {
    asks->begin_storage_wait(system_of(actor_)->now(), is_recovery);
  }
}

storage_wait::~storage_wait() {
  if (ask_queue* const asks = actor_->rare->asks.get()) {
    asks->end_storage_wait(system_of(actor_)->now());
  }
}

}  // namespace casty::detail
