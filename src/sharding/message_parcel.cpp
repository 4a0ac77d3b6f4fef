#include "sharding/message_parcel.hpp"

#include <cstddef>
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

class message_parcel final : public shard_parcel {
 public:
  message_parcel(const parcel_descriptor& type, const shard_header& route, std::string&& id,
                 sealed_message message)
      : shard_parcel(route), type_(&type), id_(std::move(id)), message_(std::move(message)) {
    is_urgent = type.plain->is_urgent;
    decode_identity(*this, id_);
  }

  [[nodiscard]] const std::string& entity() const noexcept override { return id_; }

  [[nodiscard]] const ask_state* ask() const noexcept override {
    return header.sender == sender_kind::unknown || message_ == nullptr
               ? nullptr
               : type_->ask_in(payload_address(message_.get()));
  }

  [[nodiscard]] std::size_t bytes() const noexcept override {
    return sizeof(*this) + id_.size() + type_->plain->bytes +
           type_->heap_bytes(payload_address(message_.get()));
  }

  void deliver(const actor_handle& entity) override {
    const identified_request request = identity();  // while the parcel has the message
    envelope* const message = take_for(entity);
    request.operations != nullptr ? post_identified(request, message)
                                  : post_message(entity, message);
  }

  void deliver_ask(const actor_handle& entity, const std::shared_ptr<ask_queue>& queue) override {
    const identified_request request = identity();  // likewise
    post_ask(request, take_for(entity), queue);
  }

  void send(const actor_handle& peer) override {
    encode_identity(*this, id_);
    send_to_peer(peer, *type_, header, std::move(id_), payload_address(message_.get()));
  }

  void drop(const actor_handle& shard, dead_letter_reason reason) override {
    envelope* const message = take_for(shard);
    message->tag = 0;
    if (!sharding::is_tell(header)) {
      message->flags |= envelope::of_ask;
    }
    drop_unsent(message, reason);
  }

 private:
  [[nodiscard]] identified_request identity() const noexcept {
    const request_identity found =
        type_->request == nullptr ? request_identity() : identity_of(*this);
    if (const auto* const id = std::get_if<request_id>(&found)) {
      return {.id = *id,
              .operations = type_->request,
              .ask = ask(),
              .is_from_watcher = header.sender == sender_kind::watcher};
    }
    if (const auto* const keyed = std::get_if<request_key>(&found)) {
      return {.id = {header.origin}, .operations = type_->request, .ask = ask(), .key = *keyed};
    }
    return {.ask = ask()};
  }

  [[nodiscard]] envelope* take_for(const actor_handle& receiver) noexcept {
    return addressed_to(receiver, std::move(message_), is_first ? 0 : envelope::from_shard);
  }

  const parcel_descriptor* type_;
  std::string id_;
  sealed_message message_;  // null after a delivery or a drop
};

}  // namespace

void report_failed_move() noexcept {
  if (const worker* const own = worker::current()) {
    own->system.log.write_exception("a message could not be moved to its entity",
                                    std::current_exception());
  }
}

parcel_ptr make_parcel(const parcel_descriptor& type, const shard_header& route, std::string&& id,
                       sealed_message message) {
  return std::make_unique<message_parcel>(type, route, std::move(id), std::move(message));
}

// Has the steps of `actor_ref<shard_traffic<Protocol>>::tell`.
void send_to_peer(const actor_handle& peer, const parcel_descriptor& type,
                  const shard_header& route, std::string&& id, void* message) {
  const auto tag = static_cast<std::uint16_t>(messages_of<shard_control>::size + type.position);
  auto* const open = ::new (allocate_block(type.with_route->bytes)) envelope{
      nullptr, peer.actor, peer.generation, tag, envelope_kind::message, 0, type.with_route};
  if (peer.table != 0) {
    prepare_message(peer, open);
  }
  auto* const storage = static_cast<std::byte*>(payload_address(open));
  try {
    type.move(storage + type.offset_in_routed, message);
  } catch (...) {
    withdraw_message(peer, open);
    report_failed_move();
    return;
  }
  ::new (storage) shard_header(route);
  ::new (storage + routed_id_offset) std::string(std::move(id));
  post_message(peer, open);
}

bool is_routed_tell(const void* message) noexcept {
  return sharding::is_tell(*static_cast<const shard_header*>(message));
}

}  // namespace casty::detail
