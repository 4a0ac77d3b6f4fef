#include "sharding/late_mail.hpp"

#include <memory>
#include <string>
#include <utility>

#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/state/worker.hpp"
#include "sharding/message_parcel.hpp"
#include "sharding/request_identity.hpp"
#include "sharding/shard_runner.hpp"
#include "sharding/traced_parcel.hpp"

namespace casty::sharding {

namespace {

using detail::envelope;

// The late messages of one entity, on their way to its shard. Those that are left become dead
// letters.
class late_messages {
 public:
  explicit late_messages(detail::envelope_queue kept) noexcept : kept_(kept) {}
  late_messages(const late_messages&) = delete;
  late_messages& operator=(const late_messages&) = delete;
  late_messages(late_messages&& other) noexcept : kept_(std::exchange(other.kept_, {})) {}
  late_messages& operator=(late_messages&&) = delete;
  ~late_messages() {
    while (!kept_.empty()) {
      envelope* const lost = kept_.pop();
      detail::worker::current() != nullptr ? detail::drop_unsent(lost, dead_letter_reason::stopped)
                                           : detail::discard(lost);
    }
  }

  [[nodiscard]] bool empty() const noexcept { return kept_.empty(); }
  [[nodiscard]] envelope* take_first() noexcept { return kept_.pop(); }

 private:
  detail::envelope_queue kept_;
};

// The kind of the asker is lost. That of an entity keeps other asks from overtaking this one.
[[nodiscard]] sender_kind sender_of_late(const envelope* late,
                                         const detail::identified_request& request) noexcept {
  if ((late->flags & envelope::of_ask) == 0) {
    return sender_kind::unknown;
  }
  return request.is_from_watcher ? sender_kind::watcher : sender_kind::entity;
}

// The reverse of `message_parcel::deliver` and `deliver_ask`. Consumes the envelope.
[[nodiscard]] parcel_ptr parcel_from(envelope* late, const detail::shard_protocol& protocol,
                                     const std::string& id, shard_header header) {
  const bool is_carrier = (late->flags & detail::carrier_flag) != 0;
  const detail::identified_request request =
      is_carrier ? detail::payload_of<detail::identified_message>(late).request
                 : detail::identified_request();
  header.sender = sender_of_late(late, request);
  envelope* const message =
      is_carrier ? detail::unwrap_lost_ask(late, dead_letter_reason::stopped) : late;
  const detail::discarded_at_end discarded(message);
  const bool is_traced = (message->flags & detail::traced_flag) != 0;
  const auto trace = is_traced ? detail::detach_trace(message) : detail::trace_context();
  const detail::parcel_descriptor& type = *protocol.parcels[message->tag];
  parcel_ptr parcel = detail::make_parcel(type, header, std::string(id),
                                          detail::seal_moved(type, payload_address(message)));
  if (request.operations != nullptr) {
    parcel->header.origin = request.id.sender;
    request.key.schema != 0 ? set_identity(*parcel, request.key)
                            : set_identity(*parcel, request.id);
  }
  return is_traced ? std::make_unique<traced_parcel>(std::move(parcel), trace) : std::move(parcel);
}

void take_back(shard_runner& runner, const actor_handle& entity, late_messages& late) {
  shard& logic = runner.logic();
  const std::string* const id = logic.id_of(entity);
  if (id == nullptr) {
    return;  // the shard has another owner by now
  }
  parcel_list parcels;
  while (!late.empty()) {
    try {
      parcels.push_back(
          parcel_from(late.take_first(), runner.type().protocol, *id, logic.header_of_late_mail()));
    } catch (...) {
      detail::report_failed_move();
    }
  }
  logic.take_late(entity, std::move(parcels));
}

// Runs on the worker of the entity, behind all messages that the shard has sent to it. The shard
// gets the late ones before it learns that the entity has ended.
void return_late_mail(detail::worker& worker, detail::cell* entity, detail::worker_call& /*call*/) {
  late_messages late(worker.take_late_mail(entity));
  if (!late.empty()) {
    tell(handle_of(entity->parent),
         single_event([stopped = handle_of(entity), late = std::move(late)](
                          shard_runner& runner) mutable { take_back(runner, stopped, late); }));
  }
}

// Not a message of the shard actor, which has to acknowledge it even while it stops. It outlives
// the entity, which is its child.
struct stop_notice : detail::worker_call {
  static void arrive(detail::worker& /*worker*/, detail::cell* shard_actor, worker_call& erased) {
    const actor_handle& entity = static_cast<const stop_notice&>(erased).entity;
    runner_of(shard_actor).logic().entity_leaves(entity);
    detail::post(detail::make_system_message<worker_call>(detail::system_message::call, entity,
                                                          &return_late_mail));
  }

  actor_handle entity;
};

}  // namespace

void announce_stop(const actor_handle& shard_actor, const actor_handle& entity) noexcept {
  detail::post(detail::make_system_message<stop_notice>(detail::system_message::call, shard_actor,
                                                        detail::worker_call{&stop_notice::arrive},
                                                        entity));
}

}  // namespace casty::sharding
