#include "sharding/repeated_request.hpp"

#include <memory>
#include <string>
#include <utility>

#include "casty/sharding/detail/request_route.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "sharding/message_parcel.hpp"

namespace casty::detail {

sealed_message repeated_request::copy() {
  return seal_described(*type_->parcel, [this](void* storage) {
    type_->copy(storage, payload_address(request_.get()));
  });
}

parcel_ptr repeated_request::attempt(const actor_handle& shard, const shard_header& header) {
  sealed_message sent = copy();
  void* const message = payload_address(sent.get());
  parcel_ptr parcel = make_parcel(*type_->parcel, header, std::string(entity_), std::move(sent));
  type_->set_ask(message, open_ask(shard.actor, *type_->attempt, {}));
  return parcel;
}

parcel_ptr repeated_request::take_plain_ask(const shard_header& header) {
  caller_ = nullptr;
  return make_parcel(*type_->parcel, header, std::string(entity_), std::move(request_));
}

std::size_t repeated_request::bytes() const noexcept {
  return sizeof(*this) + entity_.size() + type_->parcel->plain->bytes +
         type_->parcel->heap_bytes(payload_address(request_.get()));
}

void repeated_request::pass_reply_on(ask_state* attempt) noexcept try {
  caller_ = nullptr;
  type_->pass_reply_on(payload_address(request_.get()), attempt);
} catch (...) {
  report_failed_move();  // the ask of the caller has failed
}

void repeated_request::end_with_reply(reply_shortcut* self, ask_state* attempt) noexcept {
  const std::unique_ptr<repeated_request> ended(static_cast<repeated_request*>(self));
  ended->pass_reply_on(attempt);
}

void repeated_request::fail(errc failure, failure_facts facts) const noexcept {
  if (const ask_state* const caller = ask()) {
    fail_ask(caller, failure, facts, reason_scope::current());
  }
}

duration repeated_request::extend_deadline() noexcept {
  const ask_state* const caller = ask();
  if (deadline != default_request_deadline || caller == nullptr) {
    return {};
  }
  const duration timeout = timeout_of(caller);
  if (timeout <= unpack_timeout(pack_timeout(deadline))) {  // both are rounded up
    return {};
  }
  return timeout - std::exchange(deadline, timeout);
}

actor_handle shard_of_route(system_services* system, const request_route& route) {
  return route.type.protocol == nullptr ? route.shard
                                        : find_named_shard(system, route.type, route.id);
}

void send_repeated(ask_state* ask, const request_sending& sending, const retry_descriptor& type,
                   void* request) {
  const request_route& route = *sending.route;
  set_timeout(ask, route.deadline);
  request_key key = sending.key;
  if ((key.high | key.low) != 0) {
    const auto& recorded = static_cast<const recorded_request&>(*type.parcel->request);
    key = with_hash(key, recorded.hash_first_fields(request, all_fields), type.fingerprint);
  }
  auto sent = std::make_unique<repeated_request>(type, route.id, seal_moved(*type.parcel, request),
                                                 route.deadline);
  sent->sender = sending.sender;
  sent->key = key;
  sent->is_ordinary = route.type.protocol != nullptr && !sent->is_urgent;
  if (sending.shard.actor != nullptr) {
    start_request(sending.shard, std::move(sent));
  } else {
    start_named_request(sending.system, route.type, std::move(sent));
  }
}

}  // namespace casty::detail
