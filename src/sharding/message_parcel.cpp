#include "casty/sharding/detail/message_parcel.hpp"

#include <cstdint>
#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "runtime/messaging/ask_queue.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"
#include "sharding/parcel_queue.hpp"
#include "sharding/request_identity.hpp"

namespace casty::detail {

namespace {

// Like `make_envelope`, for a type that is known only at run time.
envelope* empty_envelope(const actor_handle& to, std::uint16_t tag,
                         const message_operations& type) {
  const auto kind = type.is_urgent ? envelope_kind::urgent : envelope_kind::message;
  return ::new (allocate_block(type.bytes))
      envelope{nullptr, to.actor, to.generation, tag, kind, 0, &type};
}

}  // namespace

void report_failed_move() noexcept {
  if (const worker* const own = worker::current()) {
    own->system.log.write_exception("a message could not be moved to its entity",
                                    std::current_exception());
  }
}

message_parcel::message_parcel(const parcel_descriptor& type, const shard_header& route,
                               std::string&& id, void* message)
    : shard_parcel(route), type_(type), id_(std::move(id)), message_(message) {
  is_urgent = type.plain->is_urgent;
  decode_identity(*this, id_);
}

message_parcel::~message_parcel() = default;

const std::string& message_parcel::entity() const noexcept { return id_; }

void message_parcel::deliver(const actor_handle& entity) try {
  const identified_request request = identity();  // before the message is moved
  envelope* const sealed = seal_for(entity, type_.position);
  request.operations != nullptr ? post_identified(request, sealed) : post_message(entity, sealed);
} catch (...) {
  report_failed_move();
}

const ask_state* message_parcel::ask() const noexcept {
  return header.sender == sender_kind::unknown ? nullptr : type_.ask_in(message_);
}

void message_parcel::deliver_ask(const actor_handle& entity,
                                 const std::shared_ptr<ask_queue>& queue) {
  const identified_request request = identity();  // before the message is moved
  try {
    post_ask(request, seal_for(entity, type_.position), queue);
  } catch (...) {
    report_failed_move();
    if (queue != nullptr) {
      queue->note_left();
    }
  }
}

// Has the steps of `actor_ref<shard_traffic<Protocol>>::tell`.
void message_parcel::send(const actor_handle& peer) {
  encode_identity(*this, id_);
  const auto tag = static_cast<std::uint16_t>(messages_of<shard_control>::size + type_.position);
  envelope* const open = empty_envelope(peer, tag, *type_.with_route);
  if (peer.table != 0) {
    prepare_message(peer, open);
  }
  try {
    type_.move_routed(payload_address(open), header, id_, message_);
  } catch (...) {
    withdraw_message(peer, open);
    report_failed_move();
    return;
  }
  post_message(peer, open);
}

bool is_routed_tell(const void* message) noexcept {
  return sharding::is_tell(*static_cast<const shard_header*>(message));
}

void message_parcel::drop(const actor_handle& shard, dead_letter_reason reason) try {
  envelope* const sealed = seal_for(shard, 0);
  if (!sharding::is_tell(header)) {
    sealed->flags |= envelope::of_ask;
  }
  drop_unsent(sealed, reason);
} catch (...) {
  report_failed_move();
}

identified_request message_parcel::identity() const noexcept {
  const request_identity found = type_.request == nullptr ? request_identity() : identity_of(*this);
  if (const auto* const id = std::get_if<request_id>(&found)) {
    return {.id = *id,
            .operations = type_.request,
            .ask = ask(),
            .is_from_watcher = header.sender == sender_kind::watcher};
  }
  if (const auto* const keyed = std::get_if<request_key>(&found)) {
    return {.id = {header.origin}, .operations = type_.request, .ask = ask(), .key = *keyed};
  }
  return {.ask = ask()};
}

envelope* message_parcel::seal_for(const actor_handle& receiver, std::uint16_t tag) {
  envelope* const open = empty_envelope(receiver, tag, *type_.plain);
  block_guard guard(open, type_.plain->bytes);
  type_.move(payload_address(open), message_);
  guard.block = nullptr;
  open->flags = is_first ? 0 : envelope::from_shard;
  return open;
}

}  // namespace casty::detail
