/// @file
/// Descriptors of protocols, proxies for remote actors, and replies to asks of other nodes.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <exception>
#include <memory>
#include <string_view>
#include <utility>

#include "casty/actor.hpp"
#include "casty/remote/detail/message_codec.hpp"
#include "casty/remote/detail/ref_resolver.hpp"
#include "casty/wire/detail/twins.hpp"

namespace casty::wire::detail {

// Notifies the sender of a message that is being destroyed, if a full mailbox has dropped it.
void report_drop(message_source& source, const message_origin& origin,
                 std::uint64_t fingerprint) noexcept;

// A message of another node, as it is stored in its envelope.
template <class Message>
struct received_message {
  Message message;  // where the handler expects it
  message_source& source;
  message_origin origin;

  ~received_message() { detail::report_drop(source, origin, fingerprint_of<Message>); }
};

template <class Message>
inline constexpr casty::detail::message_operations received_operations = [] {
  casty::detail::message_operations made = casty::detail::operations_of<received_message<Message>>;
  static_assert(casty::detail::message_offset<received_message<Message>> ==
                casty::detail::message_offset<Message>);
  made.name = meta::type_name<Message>;
  made.is_own = casty::detail::operations_of<Message>.is_own;
  made.is_urgent = casty::detail::marked_urgent<Message>;
  made.is_tell = casty::detail::tell_check_of<Message>;
  return made;
}();

// The functions of a `message_descriptor`. They are not inline, so `extern template` omits them.
template <class Message>
struct message_transfer {
  static void deliver(const casty::detail::actor_handle& to, unsigned position, byte_view bytes,
                      message_source& source, const field_plan* plan);
  static void write(message_writer& to, const void* message);
  static void rewrite(message_writer& to, byte_view bytes, ref_resolver& refs);
};

template <class Message>
void message_transfer<Message>::rewrite(message_writer& to, byte_view bytes, ref_resolver& refs) {
  const Message message = wire::decode_message<Message>(bytes, refs, missing_fields::defaulted);
  write(to, __builtin_addressof(message));
}

template <class Message>
void message_transfer<Message>::write(message_writer& to, const void* message) {
  wire::write_message(to, *static_cast<const Message*>(message));
}

template <class Message>
void message_transfer<Message>::deliver(const casty::detail::actor_handle& to, unsigned position,
                                        byte_view bytes, message_source& source,
                                        const field_plan* plan) {
  Message message = wire::decode_message<Message>(
      bytes, source, plan == nullptr ? missing_fields::refused : missing_fields::defaulted, plan);
  const std::uint16_t tag = to.table == 0 ? static_cast<std::uint16_t>(position)
                                          : casty::detail::translate(to.table, position);
  casty::detail::envelope* const sealed =
      casty::detail::seal_with<received_message<Message>>(to, tag, [&](void* storage) {
        ::new (storage) received_message<Message>{std::move(message), source, source.origin()};
      });
  sealed->operations = &received_operations<Message>;
  if constexpr (casty::detail::marked_urgent<Message>) {
    sealed->kind = casty::detail::envelope_kind::urgent;
    casty::detail::post(sealed);
  } else {
    casty::detail::post_message(to.actor, to.generation, sealed);
  }
}

template <class Message>
inline constexpr message_descriptor message_descriptor_of{label_name_of<Message>,
                                                          description_of<Message>,
                                                          fingerprint_of<Message>,
                                                          &casty::detail::type_key_of<Message>,
                                                          &message_transfer<Message>::deliver,
                                                          &message_transfer<Message>::write,
                                                          is_exact<Message>,
                                                          spelling_of<Message>,
                                                          &message_transfer<Message>::rewrite,
                                                          compared_names_of<Message>};

// A proxy is a local actor that forwards its messages to an actor on another node. It has the same
// handler for all messages.
[[nodiscard]] casty::detail::step forward_message(casty::detail::cell* self, void* slot,
                                                  casty::detail::envelope* message);
void destroy_proxy(void* slot) noexcept;

template <unsigned Count>
inline constexpr casty::detail::behavior_table<Count> proxy_table = [] {
  casty::detail::behavior_table<Count> table{{nullptr, &destroy_proxy, nullptr, nullptr}, {}};
  for (casty::detail::handle_message& handler : table.handlers) {
    handler = &forward_message;
  }
  return table;
}();

// Resumes the proxy after a failure: a message that cannot be encoded becomes a dead letter, and
// the next message is unaffected.
[[nodiscard]] directive always_resume(const std::exception_ptr& failure);
[[nodiscard]] spawn_options proxy_options();

[[nodiscard]] casty::detail::actor_handle spawn_proxy_with(
    const protocol_descriptor& protocol, const casty::detail::behavior_operations& operations,
    ref_codec& refs, std::shared_ptr<remote_actor> receiver, std::string_view path);

template <class Protocol, class Messages = messages_of<Protocol>>
struct descriptors_of;

template <class Protocol>
[[nodiscard]] casty::detail::actor_handle spawn_proxy(ref_codec& refs,
                                                      std::shared_ptr<remote_actor> receiver,
                                                      std::string_view path) {
  return detail::spawn_proxy_with(descriptors_of<Protocol>::descriptor,
                                  proxy_table<messages_of<Protocol>::size>.operations, refs,
                                  std::move(receiver), path);
}

template <class Protocol, class... Messages>
struct descriptors_of<Protocol, meta::type_list<Messages...>> {
  static constexpr message_descriptor messages[] = {message_descriptor_of<Messages>...};
  static constexpr protocol_descriptor descriptor{
      label_name_of<Protocol>,
      &casty::detail::type_key_of<Protocol>,
      messages,
      sizeof...(Messages),
      &spawn_proxy<Protocol>,
      spelling_of<Protocol>,
      twins_in<meta::type_list<Messages...>>.second != 0};
};

template <class Protocol>
const protocol_descriptor& descriptor_of() noexcept {
  detail::warn_of_twins<messages_of<Protocol>>();
  return descriptors_of<Protocol>::descriptor;
}

template <class Reply>
class pending_reply_of final : public pending_reply {
 public:
  explicit pending_reply_of(const reply_to<Reply>& asker) : asker_(asker) {}
  // The replier has left out the fields that this node does not know, and may lack others.
  void take(byte_view bytes, ref_resolver& refs) override {
    asker_.tell(wire::decode_message<Reply>(
        bytes, refs, is_exact<Reply> ? missing_fields::refused : missing_fields::defaulted));
  }
  void fail(errc error) override { casty::detail::reply_access::fail(asker_, error); }
  [[nodiscard]] const casty::detail::ask_state* ask() const noexcept override {
    return casty::detail::reply_access::ask_of(asker_);
  }

 private:
  reply_to<Reply> asker_;
};

template <class Reply>
std::unique_ptr<pending_reply> keep_reply_to(const reply_to<Reply>& asker) {
  // `make_unique` would instantiate another `unique_ptr` for each type.
  return std::unique_ptr<pending_reply>(new pending_reply_of<Reply>(asker));
}

// Fails an ask whose reply cannot be sent, with the code of the current exception, and logs the
// reason.
void refuse_reply(ref_resolver& refs, reply_route& route, std::string_view type) noexcept;

// Everything that a node needs to send a reply type.
struct reply_descriptor {
  std::string_view name;
  const casty::detail::reply_operations* operations;
  // Moves the reply out of the ask, and appends it like `write_message`.
  void (*move_to)(message_writer& to, casty::detail::ask_state* completed);
  // As in `message_descriptor`.
  void (*write)(message_writer& to, const void* reply);
  void (*rewrite)(message_writer& to, byte_view bytes, ref_resolver& refs);
};

template <class Reply>
void write_reply(message_writer& to, casty::detail::ask_state* completed) {
  const Reply reply(std::move(casty::detail::stored_reply<Reply>(completed)));
  wire::write_message(to, reply);
}

template <class Reply>
inline constexpr reply_descriptor reply_descriptor_of{
    label_name_of<Reply>, &casty::detail::reply_operations_of<Reply>, &write_reply<Reply>,
    &message_transfer<Reply>::write, &message_transfer<Reply>::rewrite};

// Opens an ask without a timeout, with one reference for its `reply_to`. The thread that replies
// also sends the reply to the other node.
[[nodiscard]] casty::detail::ask_state* open_remote_ask(ref_resolver& refs,
                                                        std::shared_ptr<reply_route> route,
                                                        const reply_descriptor& reply);

template <class Reply>
reply_to<Reply> make_remote_reply_to(ref_resolver& refs, std::shared_ptr<reply_route> route) {
  return casty::detail::reply_access::make<Reply>(
      detail::open_remote_ask(refs, std::move(route), reply_descriptor_of<Reply>));
}

}  // namespace casty::wire::detail
