// Handles the messages that the runtime sends to itself.
#include <utility>

#include "runtime/actor/death_watch.hpp"
#include "runtime/actor/timers.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/blocked_sends.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/mailbox_front.hpp"

namespace casty::detail {

namespace {

// For a system message that waits in the mailbox, like a message.
void enqueue_system_message(worker& worker, cell* actor, envelope* message) noexcept {
  envelope_queue passed;
  if (message->tag == tag_of(system_message::identified_request) &&
      payload_of<identified_message>(message).goes_first) {
    std::swap(passed, actor->mail);
  }
  worker.enqueue(actor, message);
  if (!passed.empty()) {
    envelope_queue first = std::exchange(actor->mail, passed);
    put_first(actor, first);
  }
  worker.stop_in_back_off(actor);
}

}  // namespace

void worker::terminate() noexcept {
  shutting_down = true;
  inbox->refuse_actors();
  for (std::uint32_t next = first_top; next != 0; next = cell_at(next)->next_sibling) {
    request_stop(cell_at(next));
  }
}

// Handles a system message for an actor that is alive.
void worker::handle_actor_message(cell* actor, envelope* message) noexcept {
  switch (static_cast<system_message>(message->tag)) {
    case system_message::unwatch:
      end_watch_early(payload_of<watch_undone>(message));
      break;
    case system_message::permit_released:
      on_permit_released(*this, actor);
      break;
    case system_message::group_failed: {
      const auto& group = payload_of<group_failure>(message);
      apply_to_children(actor, group.child, group.action);
      break;
    }
    case system_message::apply_to_siblings:
      take_sibling_action(actor, payload_of<sibling_action>(message));
      break;
    case system_message::forward_timeout:
      end_by_timeout(*this, payload_of<forwarded_timeout>(message).block);
      break;
    default:
      request_stop(actor);
      break;
  }
}

// Handles a system message for the worker itself.
void worker::handle_worker_message(envelope* message) noexcept {
  switch (static_cast<system_message>(message->tag)) {
    case system_message::refused:
      count_refused(*this, payload_of<refused_reply>(message).name);
      break;
    case system_message::overflow:
      lost_to_dead_letters(*this, payload_of<overflowed_message>(message));
      break;
    case system_message::set_timer:
      change_system_timer(*this, payload_of<system_timer_start>(message));
      break;
    case system_message::cancel_timer:
      change_system_timer(*this, payload_of<system_timer_cancel>(message));
      break;
    case system_message::wake:
      wake_for_future(*this, payload_of<future_wakeup>(message).wait);
      break;
    case system_message::set_future_timeout:
      detail::set_future_timeout(*this,
                                 std::exchange(payload_of<future_timeout>(message).block, nullptr));
      break;
    case system_message::change_timeout:
      detail::change_timeout(*this, payload_of<changed_timeout>(message));
      break;
    case system_message::terminate:
      terminate();
      break;
    default:
      break;
  }
}

void worker::handle_system_message(envelope* message) noexcept {
  cell* actor = message->actor;
  const auto lives = [&] { return load(actor->generation) == message->generation; };
  switch (static_cast<system_message>(message->tag)) {
    case system_message::call:
      if (actor == nullptr || lives()) {
        auto& call = payload_of<worker_call>(message);
        call.run(*this, actor, call);
      }
      break;
    case system_message::watch:
      begin_watch(message);
      return;
    case system_message::watched_end:
      end_watch(*this, message);
      return;
    case system_message::pipe:
    case system_message::stop_when_idle:
    case system_message::identified_request:
      if (lives() && (actor->flags & ending) == 0) {
        enqueue_system_message(*this, actor, message);
        return;
      }
      break;
    case system_message::transit:
      deliver_batch(*this, payload_of<transit_batch>(message));
      worked_ = worked_ || !chooses_;  // a drain may wait for the batch
      break;
    case system_message::adopt:
      adopt(actor);
      break;
    case system_message::stop:
    case system_message::unwatch:
    case system_message::permit_released:
    case system_message::group_failed:
    case system_message::apply_to_siblings:
    case system_message::forward_timeout:
      if (lives()) {
        handle_actor_message(actor, message);
      }
      break;
    case system_message::child_failed:
      take_failure(actor, payload_of<child_failure>(message));
      break;
    case system_message::child_ended:
      end_dedicated_child(actor, payload_of<dedicated_child_end>(message).child);
      break;
    case system_message::migrated_child_ended:
      forget_migrated(actor, payload_of<migrated_child_end>(message).child);
      break;
    case system_message::migrate:
      receive_actors(payload_of<migrated_actors>(message));
      break;
    case system_message::blocked_send:
      on_blocked_send(*this, lives() ? actor : nullptr, payload_of<blocked_send>(message));
      break;
    default:
      handle_worker_message(message);
      break;
  }
  discard(message);
}

}  // namespace casty::detail
