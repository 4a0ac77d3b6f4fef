/// @file
/// `entity_type`: the name of a type of entities together with its protocol, for outboxes.
///
/// Includes cereal.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "casty/persistence/command_context.hpp"
#include "casty/sharding/detail/delivery_codec.hpp"
#include "casty/sharding/entity_ref.hpp"

namespace casty {

template <class Protocol>
class entity_type;

/// The receiver of a message in an outbox. Unlike an `entity_ref`, it needs no node.
template <class Protocol>
class entity_name {
 public:
  [[nodiscard]] std::string_view type() const noexcept { return type_; }
  [[nodiscard]] const std::string& id() const noexcept { return id_; }

 private:
  friend entity_type<Protocol>;

  entity_name(std::string_view type, std::string id) noexcept : type_(type), id_(std::move(id)) {}

  std::string_view type_;
  std::string id_;
};

/// Names a type before it is spawned, so that two types can send to each other:
///
///     constexpr casty::entity_type<Order> orders("orders");
///     ctx.outbox().tell<Paid>(orders[id]);
///     node.spawn(behaviors::sharded(order, options), orders);
template <class Protocol>
class entity_type {
 public:
  consteval explicit entity_type(std::string_view name) noexcept : name_(name) {}

  [[nodiscard]] constexpr std::string_view name() const noexcept { return name_; }
  /// @throws  `casty::error` with too_large, like `sharded_ref`.
  [[nodiscard]] entity_name<Protocol> operator[](std::string id) const {
    detail::check_entity_id(id);
    return entity_name<Protocol>(name_, std::move(id));
  }

 private:
  std::string_view name_;
};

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
