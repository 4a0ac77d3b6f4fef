/// @file
/// `entity_type`: the name of a type of entities together with its protocol.
///
/// Includes cereal.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "casty/persistence/command_context.hpp"
#include "casty/sharding/detail/delivery_codec.hpp"
#include "casty/sharding/detail/shard_actor.hpp"
#include "casty/sharding/entity_ref.hpp"

namespace casty {

template <class Protocol>
class entity_type;

namespace detail {

template <class Protocol>
[[nodiscard]] named_type named(std::string_view type) {
  if constexpr (is_sendable<Protocol>) {
    return {type, detail::identity_of<Protocol>(), &shard_protocol_of<Protocol>};
  } else {
    decltype(explain(unsendable_message_of<Protocol>{}))::see();
    return {};
  }
}

[[nodiscard]] future<bool> erase_named(system_services* system, const named_type& type,
                                       const std::string& id, duration deadline);

}  // namespace detail

/// An entity, as the receiver of asks and of messages in outboxes. Unlike an `entity_ref`, it needs
/// no node: the system that asks finds the type, and a client opens it at its first ask.
///
/// Its asks are `exactly_once`. They fail with unavailable on a member that has not hosted or
/// spawned the type, and with the errors of `cluster_client::sharded` on a client. It has no
/// `tell`, which could be lost: use an outbox, or an `entity_ref`.
template <class Protocol>
class entity_name {
 public:
  [[nodiscard]] std::string_view type() const noexcept { return type_; }
  [[nodiscard]] const std::string& id() const noexcept { return id_; }

  /// Sets the deadline of an ask. See `entity_ref::exactly_once`.
  [[nodiscard]] exactly_once_ref<Protocol> exactly_once(
      duration deadline = duration::seconds(15)) const {
    detail::check_deadline(deadline);
    return exactly_once_ref<Protocol>({id_, deadline, {}, detail::named<Protocol>(type_)});
  }
  /// See `entity_ref::once_for`.
  [[nodiscard]] once_for_ref<Protocol> once_for(std::string_view key,
                                                duration deadline = duration::seconds(15)) const {
    detail::check_deadline(deadline);
    return once_for_ref<Protocol>({id_, deadline, {}, detail::named<Protocol>(type_)},
                                  detail::key_of_caller(key));
  }

  // For `ask` of a system and of a context.
  using entity_protocol = Protocol;
  template <template <class> class Ask, class Asker, class Make>
  [[nodiscard]] auto ask_with_lambda_from(Asker* asker, Make& make) const {
    return exactly_once().template ask_with_lambda_from<Ask>(asker, make);
  }
  template <template <class> class Ask, class Message, class Asker, class... Fields>
  [[nodiscard]] auto ask_from(Asker* asker, Fields&&... fields) const {
    return exactly_once().template ask_from<Ask, Message>(asker, std::forward<Fields>(fields)...);
  }

 private:
  friend entity_type<Protocol>;

  entity_name(std::string_view type, std::string id) noexcept : type_(type), id_(std::move(id)) {}

  std::string_view type_;
  std::string id_;
};

/// Names a type before it is spawned, so that two types can send to each other:
///
///     constexpr casty::entity_type<Order> orders("orders");
///     node.host(orders, order());
///     node.ask<Pay>(orders[id]);
///     ctx.outbox().tell<Paid>(orders[id]);
template <class Protocol>
class entity_type {
 public:
  consteval explicit entity_type(std::string_view name) noexcept : name_(name) {}
  // g++ 14.2 rejects the conversion of a literal for a local variable that is not `constexpr`.
  consteval explicit entity_type(const char* name) noexcept : name_(name) {}

  [[nodiscard]] constexpr std::string_view name() const noexcept { return name_; }
  /// @throws  `casty::error` with too_large, like `sharded_ref`.
  [[nodiscard]] entity_name<Protocol> operator[](std::string id) const {
    detail::check_entity_id(id);
    return entity_name<Protocol>(name_, std::move(id));
  }

 private:
  std::string_view name_;
};

template <class Protocol>
future<bool> clustered_actor_system::erase(const entity_name<Protocol>& entity, duration deadline) {
  return detail::erase_named(inside(), detail::named<Protocol>(entity.type()), entity.id(),
                             deadline);
}

namespace detail {

[[nodiscard]] std::string type_of_shard(const actor_handle& shard_actor);

template <class Protocol>
struct outbox_route<entity_name<Protocol>> : delivery_writer {
  [[nodiscard]] static std::string type_of(const entity_name<Protocol>& receiver) {
    return std::string(receiver.type());
  }
};
template <class Protocol>
struct outbox_route<entity_ref<Protocol>> : delivery_writer {
  [[nodiscard]] static std::string type_of(const entity_ref<Protocol>& receiver) {
    return detail::type_of_shard(receiver.shard_);
  }
};

}  // namespace detail

}  // namespace casty
