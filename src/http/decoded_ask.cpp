// Sends the request in the body of an HTTP request to its entity, until it has a reply.
#include "casty/http/detail/typed_route.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "sharding/sealed_message.hpp"

namespace casty::detail {

// Has the steps of `ask_repeated`, for a request that exists already.
void ask_decoded(wire::input_archive& fields, const http_call& call, const repeated_route& type) {
  const sealed_message sealed =
      seal_described(*type.retry->parcel, [&](void* storage) { type.decode(storage, fields); });
  check_fields_are_read(fields);
  void* const request = payload_address(sealed.get());
  const actor_handle shard = shard_of_route(call.system, call.route);
  ask_handle ask(open_ask(call.system, *type.reply, shard));
  name_entity(ask.get(), call.route.id);
  type.retry->set_ask(request, ask.get());
  if (const errc refusal = refusal_at_once(call.system); refusal != errc{}) {
    fail_ask(ask.get(), refusal, {}, {});
  } else {
    send_repeated(ask.get(),
                  {call.system, &call.route, shard, call.key, kind_of_asker(call.system)},
                  *type.retry, request);
  }
  type.answer(ask.release(), call.answer);
}

}  // namespace casty::detail
