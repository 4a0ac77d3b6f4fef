/// @file
/// `distributed_topic`: sends each message to its subscribers on all nodes.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "casty/ddata/detail/data_subscriber.hpp"
#include "casty/ddata/subscription.hpp"  // IWYU pragma: export
#include "casty/sharding/entity_type.hpp"

namespace casty {

/// All subscribers receive the messages in one order, and each at most once. `messages_missed`
/// reports each gap. See `distributed_data` for the errors of operations. They also fail with:
///
/// - schema_mismatch if the subscribers use a type with another name
/// - bad_argument with `min_acks = 0`
///
/// @tparam Message  Up to 1 MiB. Its type may change like that of an event: see `casty::schema`.
/// @thread          Any.
template <class Message>
class distributed_topic {
 public:
  [[nodiscard]] std::string_view name() const noexcept { return handle_.name(); }

  /// Returns the number of subscribers. It does not wait for them.
  future<std::uint64_t> publish(const Message& message) const {
    return handle_.call<std::uint64_t>(detail::data_call::publish, {.value = &message});
  }
  /// For a temporary that g++ 12 would destroy twice within a `co_await`; it gives a warning there.
  auto publish(Message&& message) const -> detail::await_separately<future<std::uint64_t>>
    requires detail::is_destroyed_twice<Message>
  {
    return publish(std::as_const(message));
  }

  /// The actor receives the later messages, until it stops. Returns whether the subscription is
  /// new. Fails with bad_argument for an actor of another node.
  template <class Protocol>
    requires accepts<Protocol, Message>
  future<bool> subscribe(const actor_ref<Protocol>& actor) const {
    return handle_.call_for(
        detail::data_call::subscribe,
        detail::subscriber_of<Message>(actor, &detail::seal_published<Message>));
  }
  /// The same for an entity, wherever it runs, until `unsubscribe`. A message starts the entity.
  /// The nodes with the data must use its type. Fails with full if the topic has 10,000 entities.
  template <class Protocol>
    requires accepts<Protocol, Message>
  future<bool> subscribe(const entity_ref<Protocol>& entity) const {
    return call_for(detail::data_call::subscribe, entity);
  }
  template <template <class> class Ref, class ProtocolLacksTheMessage>
    requires(!accepts<ProtocolLacksTheMessage, Message>)
  future<bool> subscribe(const Ref<ProtocolLacksTheMessage>&) const = delete;

  /// Returns whether there was a subscription. Messages that are under way may still arrive.
  future<bool> unsubscribe(const any_ref& actor) const {
    return handle_.call_for(detail::data_call::unsubscribe, {detail::actor_handle(actor)});
  }
  template <class Protocol>
  future<bool> unsubscribe(const entity_ref<Protocol>& entity) const {
    return call_for(detail::data_call::unsubscribe, entity);
  }

  /// Unsubscribes all entities, and allows another type of messages. Actors stay subscribed.
  /// Returns whether there was an entity.
  future<bool> destroy() const { return handle_.call<bool>(detail::data_call::destroy); }

 private:
  friend class distributed_data;
  explicit distributed_topic(detail::data_handle handle) noexcept : handle_(std::move(handle)) {}

  template <class Entity>
  [[nodiscard]] future<bool> call_for(detail::data_call function, const Entity& entity) const {
    return handle_.call_for_entity(function, detail::outbox_route<Entity>::type_of(entity),
                                   entity.id());
  }

  detail::data_handle handle_;
};

}  // namespace casty
