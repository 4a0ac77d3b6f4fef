#include "runtime/routing/mailbox_marker.hpp"

#include <memory>
#include <utility>

#include "runtime/routing/routers.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {
namespace {

struct mailbox_marker : worker_call {
  marker_handler reached;
  unsigned routers_max;
};

void reach_marker(worker& /*worker*/, cell* actor, worker_call& call) {
  auto& marker = static_cast<mailbox_marker&>(call);
  const std::uint32_t failures = actor->rare == nullptr ? 0 : actor->rare->failures;
  const std::shared_ptr<void> last_copy(nullptr, [reached = std::move(marker.reached),
                                                  failures](void* /*null*/) { reached(failures); });
  for (const actor_handle& each : routees_of(actor)) {
    if (marker.routers_max != 0 && any_ref(each).path().view().starts_with('/')) {
      post_marker(each, [last_copy](std::uint32_t /*failures*/) {}, marker.routers_max - 1);
    }
  }
}

void enqueue_marker(worker& worker, cell* actor, worker_call& call) {
  if (auto& marker = static_cast<mailbox_marker&>(call); (actor->flags & ending) == 0) {
    worker.enqueue(actor, make_system_message<mailbox_marker>(
                              system_message::call, handle_of(actor), worker_call{&reach_marker},
                              std::move(marker.reached), marker.routers_max));
  }
}

}  // namespace

void post_marker(const actor_handle& to, marker_handler reached, unsigned routers_max) {
  post(make_system_message<mailbox_marker>(system_message::call, to, worker_call{&enqueue_marker},
                                           std::move(reached), routers_max));
}

void read_failures(const actor_handle& to, marker_handler reached) {
  post(make_system_message<mailbox_marker>(system_message::call, to, worker_call{&reach_marker},
                                           std::move(reached), 0U));
}

}  // namespace casty::detail
