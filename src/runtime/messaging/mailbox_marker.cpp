#include "runtime/messaging/mailbox_marker.hpp"

#include <utility>

#include "runtime/state/worker.hpp"

namespace casty::detail {
namespace {

struct mailbox_marker : worker_call {
  std::function<void()> reached;
};

void reach_marker(worker& /*worker*/, cell* /*actor*/, worker_call& marker) {
  static_cast<mailbox_marker&>(marker).reached();
}

void enqueue_marker(worker& worker, cell* actor, worker_call& marker) {
  if ((actor->flags & ending) == 0) {
    worker.enqueue(actor, make_system_message<mailbox_marker>(
                              system_message::call, handle_of(actor), worker_call{&reach_marker},
                              std::move(static_cast<mailbox_marker&>(marker).reached)));
  }
}

}  // namespace

void post_marker(const actor_handle& to, std::function<void()> reached) {
  post(make_system_message<mailbox_marker>(system_message::call, to, worker_call{&enqueue_marker},
                                           std::move(reached)));
}

}  // namespace casty::detail
