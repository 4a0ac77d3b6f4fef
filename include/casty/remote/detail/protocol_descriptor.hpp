/// @file
/// Descriptors of protocols, proxies for remote actors, and replies to asks of other nodes.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/remote/detail/message_codec.hpp"
#include "casty/remote/detail/ref_resolver.hpp"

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
  return made;
}();

template <class Message>
void deliver(const casty::detail::actor_handle& to, unsigned position, byte_view bytes,
             message_source& source) {
  Message message = wire::decode_message<Message>(bytes, source);
  const std::uint16_t tag = to.table == 0 ? static_cast<std::uint16_t>(position)
                                          : casty::detail::translate(to.table, position);
  casty::detail::envelope* const sealed =
      casty::detail::seal_with<received_message<Message>>(to, tag, [&](void* storage) {
        ::new (storage) received_message<Message>{std::move(message), source, source.origin()};
      });
  sealed->operations = &received_operations<Message>;
  casty::detail::post_message(to, sealed);
}

template <class Message>
inline constexpr message_descriptor message_descriptor_of{
    label_name_of<Message>, description_of<Message>, fingerprint_of<Message>, &type_key<Message>,
    &deliver<Message>};

// The state of a proxy: a local actor that forwards its messages to an actor on another node.
struct proxy_state {
  std::shared_ptr<remote_actor> receiver;
  ref_codec* refs;
  casty::detail::cell* self;

  // Completes when the queue to the node may accept a message.
  [[nodiscard]] auto writable() {
    casty::detail::ask_state* block = casty::detail::open_ask_for<bool>(self);
    auto pending_reply = casty::detail::ask_access::make<pending<bool>>(block);
    receiver->when_writable(casty::detail::reply_access::make<bool>(block));
    return std::move(pending_reply).within(duration::max()).outcome();
  }
};

// A message that waits because the queue is full. If the proxy stops meanwhile, the asks in the
// message fail.
class blocked_message {
 public:
  blocked_message(ref_codec& refs, byte_view message)
      : refs_(refs), bytes_(message.begin(), message.end()) {}
  blocked_message(const blocked_message&) = delete;
  blocked_message& operator=(const blocked_message&) = delete;
  ~blocked_message() {
    if (!bytes_.empty()) {
      refs_.drop_message(bytes_, errc::dead_target);
    }
  }
  [[nodiscard]] byte_view view() const noexcept { return bytes_; }
  void release() noexcept { bytes_.clear(); }

 private:
  ref_codec& refs_;
  std::vector<std::byte> bytes_;
};

// Completes a send whose message was not accepted immediately.
template <class Protocol>
task<behavior<Protocol>> finish_send(proxy_state& proxy, byte_view message, send_result result) {
  if (result == send_result::would_block) {
    blocked_message blocked(*proxy.refs, message);
    while (result == send_result::would_block) {
      auto writable = proxy.writable();
      (void)co_await writable;
      result = proxy.receiver->send(blocked.view());
    }
    blocked.release();
  }
  co_return result == send_result::accepted ? outcome::same : outcome::unhandled;
}

// The handler of a proxy. It needs a coroutine only if the message is not accepted immediately.
template <class Protocol, class Message>
struct forward {
  task<behavior<Protocol>> operator()(proxy_state& proxy, const Message& message) const {
    thread_local message_writer writer;
    const bool is_known = proxy.receiver->begin(writer, message_descriptor_of<Message>);
    wire::write_message(writer, message);
    const byte_view bytes = writer.bytes().view();
    if (!is_known) {
      proxy.refs->drop_message(bytes, errc::schema_mismatch);
      return detail::finish_send<Protocol>(proxy, bytes, send_result::unreachable);
    }
    const send_result result = proxy.receiver->send(bytes);
    return result == send_result::accepted
               ? casty::detail::task_access::without_frame<behavior<Protocol>>()
               : detail::finish_send<Protocol>(proxy, bytes, result);
  }
};

// Resumes the proxy after a failure: a message that cannot be encoded becomes a dead letter, and
// the next message is unaffected.
[[nodiscard]] directive always_resume(const std::exception_ptr& failure);
[[nodiscard]] spawn_options proxy_options();

template <class Protocol, class... Messages>
[[nodiscard]] behavior<Protocol> proxy_behavior(ref_codec& refs,
                                                std::shared_ptr<remote_actor> receiver,
                                                meta::type_list<Messages...>) {
  return behaviors::supervise(
      behaviors::setup<Protocol>([&refs, receiver](actor_context<Protocol>& ctx) {
        return behaviors::with_state<Protocol>(
            proxy_state{receiver, &refs, casty::detail::ref_access::get(ctx.self()).actor},
            forward<Protocol, Messages>{}...);
      }),
      one_for_one_strategy{.decider = decider(&always_resume)});
}

template <class Protocol>
[[nodiscard]] casty::detail::actor_handle spawn_proxy(ref_codec& refs,
                                                      std::shared_ptr<remote_actor> receiver,
                                                      std::string_view path) {
  return casty::detail::spawn_internal(
      refs.system(),
      detail::proxy_behavior<Protocol>(refs, std::move(receiver), messages_of<Protocol>{}), path,
      proxy_options());
}

template <class Protocol, class Messages>
struct descriptors_of;
template <class Protocol, class... Messages>
struct descriptors_of<Protocol, meta::type_list<Messages...>> {
  static constexpr message_descriptor messages[] = {message_descriptor_of<Messages>...};
  static constexpr protocol_descriptor descriptor{label_name_of<Protocol>, messages,
                                                  sizeof...(Messages), &spawn_proxy<Protocol>};
};

template <class Protocol>
const protocol_descriptor& descriptor_of() noexcept {
  return descriptors_of<Protocol, messages_of<Protocol>>::descriptor;
}

template <class Reply>
class pending_reply_of final : public pending_reply {
 public:
  explicit pending_reply_of(const reply_to<Reply>& asker) : asker_(asker) {}
  void take(byte_view bytes, ref_resolver& refs) override {
    asker_.tell(wire::decode_message<Reply>(bytes, refs));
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
  return std::make_unique<pending_reply_of<Reply>>(asker);
}

// Fails an ask whose reply cannot be sent, with the code of the current exception, and logs the
// reason.
void refuse_reply(ref_resolver& refs, reply_route& route, std::string_view type) noexcept;

// The thread that replies also sends the reply to the other node.
template <class Reply>
reply_to<Reply> make_remote_reply_to(ref_resolver& refs, std::shared_ptr<reply_route> route) {
  casty::detail::ask_state* block = casty::detail::open_ask_for<Reply>(refs.system());
  auto reply_future = casty::detail::ask_access::make<future<Reply>>(block);
  reply_to<Reply> asker = casty::detail::reply_access::make<Reply>(block);
  std::move(reply_future)
      .within(duration::max())
      .then([&refs, route = std::move(route)](result<Reply> reply) {
        if (!reply) {
          route->fail(reply.error());
          return;
        }
        thread_local message_writer writer;
        try {
          route->begin(writer);
          wire::write_message(writer, *reply);
          route->send(writer.bytes().view());
        } catch (...) {
          refuse_reply(refs, *route, label_name_of<Reply>);
        }
      });
  return asker;
}

}  // namespace casty::wire::detail
