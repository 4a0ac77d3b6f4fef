/// @file
/// The parcel of a user's message to an entity: a thin typed shell over code that is compiled once.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "casty/sharding/detail/heap_bytes.hpp"
#include "casty/sharding/detail/request_reply.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"

namespace casty::detail {

/// Describes the type of a parcel's message.
struct parcel_descriptor {
  std::uint16_t position;  // in the protocol of the entity
  const message_operations* plain;
  const message_operations* with_route;
  const request_operations* request;  // null if the message cannot be retried
  void (*move)(void* to, void* message);
  void (*move_routed)(void* to, const shard_header& header, std::string& id, void* message);
  const ask_state* (*ask_in)(const void* message) noexcept;
  parcel_ptr (*pack)(const shard_header& header, std::string&& id, void* message);
};

/// Logs the current exception, which the constructor of a message has thrown in a shard actor. That
/// message is lost, but the shard continues.
void report_failed_move() noexcept;

class message_parcel : public shard_parcel {
 public:
  message_parcel(const message_parcel&) = delete;
  message_parcel& operator=(const message_parcel&) = delete;
  ~message_parcel() override;

  [[nodiscard]] const std::string& entity() const noexcept final;
  void deliver(const actor_handle& entity) final;
  [[nodiscard]] const ask_state* ask() const noexcept final;
  void deliver_ask(const actor_handle& entity, const std::shared_ptr<ask_queue>& queue) final;
  void send(const actor_handle& peer) final;
  void drop(const actor_handle& shard, dead_letter_reason reason) final;

 protected:
  /// @param message  A member of the derived class, which is not yet constructed.
  message_parcel(const parcel_descriptor& type, const shard_header& route, std::string&& id,
                 void* message);

 private:
  [[nodiscard]] identified_request identity() const noexcept;
  [[nodiscard]] envelope* seal_for(const actor_handle& receiver, std::uint16_t tag);

  const parcel_descriptor& type_;
  std::string id_;
  void* message_;
};

template <class Message>
inline constexpr const request_operations* request_operations_of = nullptr;
template <class Message>
  requires can_be_repeated<Message>
inline constexpr const request_operations* request_operations_of<Message> =
    &request_reply<Message>::operations;

template <class Protocol, class Message>
class parcel_of final : public message_parcel {
 public:
  template <class Given>
  parcel_of(const shard_header& route, std::string&& id, Given&& message)
      : message_parcel(descriptor, route, std::move(id), __builtin_addressof(content_)),
        content_(std::forward<Given>(message)) {}

  [[nodiscard]] Message& content() noexcept { return content_; }

  [[nodiscard]] std::size_t bytes() const noexcept override {
    return sizeof(*this) + entity().size() + detail::heap_bytes(content_);
  }

 private:
  static void move(void* to, void* message) {
    ::new (to) Message(std::move(*static_cast<Message*>(message)));
  }
  static void move_routed(void* to, const shard_header& route, std::string& id, void* message) {
    ::new (to) routed<Message>{route, std::move(id), std::move(*static_cast<Message*>(message))};
  }
  static const ask_state* ask_in([[maybe_unused]] const void* message) noexcept {
    if constexpr (has_visible_ask<Message>) {
      return reply_access::ask_of(detail::reply_field(*static_cast<const Message*>(message)));
    } else {
      return nullptr;
    }
  }
  static parcel_ptr pack(const shard_header& route, std::string&& id, void* message) {
    Message& moved = *static_cast<Message*>(message);
    return parcel_ptr(new parcel_of(route, std::move(id), std::move(moved)));
  }

  Message content_;

 public:
  static constexpr parcel_descriptor descriptor{
      .position = meta::index_of<messages_of<Protocol>, Message>,
      .plain = &operations_of<Message>,
      .with_route = &operations_of<routed<Message>>,
      .request = request_operations_of<Message>,
      .move = &move,
      .move_routed = &move_routed,
      .ask_in = &ask_in,
      .pack = &pack};
};

}  // namespace casty::detail
