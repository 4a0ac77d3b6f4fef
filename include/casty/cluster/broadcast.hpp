/// @file
/// Broadcast: one actor on each member of a cluster, behind a single ref.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "casty/actor.hpp"
#include "casty/cluster/members.hpp"
#include "casty/cluster/system.hpp"
#include "casty/meta/copyable.hpp"
#include "casty/runtime/receptionist.hpp"
// It comes last, so that a compile error in the headers above names one include less.
#include "casty/cluster/detail/broadcaster.hpp"

namespace casty {

/// The result of an ask to all members. It names each member by its address.
template <class Reply>
struct broadcast_replies {
  std::map<std::string, Reply> replies = {};
  std::map<std::string, std::string> missing = {};  ///< why there is no reply
};

/// The behavior of the actor on this node.
template <class Protocol>
struct broadcasted_behavior {
  behavior<Protocol> local;
};

namespace behaviors {

/// Runs an actor on each member, which all receive what is sent to the ref. Each node must spawn it
/// with the same name.
template <class Protocol>
[[nodiscard]] broadcasted_behavior<Protocol> broadcasted(behavior<Protocol> local) {
  return {std::move(local)};
}

}  // namespace behaviors

namespace detail {

// The text of the error with which an ask has failed.
template <class Reply>
[[nodiscard]] std::string reason_of(const result<Reply>& failed) {
  try {
    (void)failed.value();
  } catch (const error& reason) {
    return reason.what();
  }
  return {};
}

// A field is copied for each member, after the call that has passed it.
template <class Field>
using kept_field =
    std::conditional_t<std::is_convertible_v<Field, std::string_view>, std::string, Field>;

template <class Protocol, class Message, class... Fields>
class broadcast_request_of final : public broadcast_request<Protocol> {
 public:
  using reply_type = reply_of<Message>;

  explicit broadcast_request_of(reply_to<broadcast_replies<reply_type>> asker, Fields... fields)
      : asker_(std::move(asker)), fields_(std::move(fields)...) {}

  void send(broadcaster_context<Protocol>& ctx, const std::string& member,
            const actor_ref<Protocol>& actor, const shared_request<Protocol>& self) override {
    auto asked = std::apply(
        [&](const Fields&... each) { return ctx.template ask<Message>(actor, Fields(each)...); },
        fields_);
    ctx.pipe_to_self(std::move(asked).within(duration::max()),
                     [this, member, self](result<reply_type> reply) {
                       if (this->asked.erase(member) != 0 && reply) {
                         replies_.replies.emplace(member, *std::move(reply));
                       } else if (!reply) {
                         replies_.missing.emplace(member, detail::reason_of(reply));
                       }
                       return broadcast_progress<Protocol>{self};
                     });
  }
  void set_missing(const std::string& member, std::string reason) override {
    replies_.missing.emplace(member, std::move(reason));
  }
  void finish() override { asker_.tell(std::move(replies_)); }

 private:
  reply_to<broadcast_replies<reply_type>> asker_;
  std::tuple<Fields...> fields_;
  broadcast_replies<reply_type> replies_;
};

}  // namespace detail

/// Sends messages to one actor on each member of the cluster. It is valid while the actor on this
/// node runs.
template <class Protocol>
class broadcast_ref {
 public:
  /// Sends a copy to the actor of each member. From one sender, messages arrive in order. As with
  /// an ask, the copy waits up to 5 s for a member whose actor this node does not know yet.
  template <class Message>
    requires accepts<Protocol, Message> && meta::is_copyable<Message>
  void tell(const Message& message) const {
    broadcaster_.tell(detail::broadcast_tell<Protocol>{[message](const actor_ref<Protocol>& actor) {
      // Unlike `tell`, this never throws for a full mailbox.
      detail::ref_access::reply(detail::ref_access::get(actor_ref<Message>(actor)),
                                Message(message));
    }});
  }

 private:
  friend class clustered_actor_system;
  explicit broadcast_ref(actor_ref<detail::broadcaster<Protocol>> broadcaster) noexcept
      : broadcaster_(std::move(broadcaster)) {}

  actor_ref<detail::broadcaster<Protocol>> broadcaster_;
};

/// The pending replies of all members. At the timeout, it completes with those that have arrived.
template <class Reply>
class [[nodiscard]] broadcast_ask : public future<broadcast_replies<Reply>> {
 public:
  /// Sets the timeout, counted from now; the default is 5 s.
  broadcast_ask within(duration timeout) && {
    set_timeout_(timeout);
    return std::move(*this);
  }

 private:
  friend class clustered_actor_system;
  broadcast_ask(future<broadcast_replies<Reply>> replies, std::function<void(duration)> set_timeout)
      : future<broadcast_replies<Reply>>(std::move(replies).within(duration::max())),
        set_timeout_(std::move(set_timeout)) {}

  std::function<void(duration)> set_timeout_;
};
template <class Reply>
inline constexpr bool detail::is_own_awaitable<broadcast_ask<Reply>> = true;

template <class Protocol>
broadcast_ref<Protocol> clustered_actor_system::spawn(broadcasted_behavior<Protocol> local,
                                                      std::string_view name,
                                                      const spawn_options& options) {
  if constexpr (detail::is_sendable<Protocol>) {
    if (name.empty()) {
      throw error(errc::bad_name, "a broadcast needs a name, which is the same on all nodes");
    }
    const actor_ref<Protocol> actor = spawn(std::move(local.local), name, options);
    // Unlike the key of a program, this one is shared for every protocol.
    detail::register_protocol(detail::protocol_tag<Protocol>{});
    const detail::shared<detail::key_record> record(
        detail::make_key("broadcast " + std::string(name), detail::identity_of<Protocol>()));
    const auto key = detail::service_access::make_key<Protocol>(record.get());
    receptionist(*this).register_service(key, actor);
    const detail::actor_handle own = detail::spawn_internal(
        detail::services_of(*this), detail::broadcaster_of(std::string(name), key, actor), {}, {});
    return broadcast_ref<Protocol>(detail::ref_access::make<detail::broadcaster<Protocol>>(own));
  } else {
    decltype(explain(detail::unsendable_message_of<Protocol>{}))::see();
  }
}

template <class Message, class Protocol, class... Fields>
broadcast_ask<reply_of<Message>> clustered_actor_system::ask(
    const broadcast_ref<Protocol>& everywhere, Fields... fields) {
  using reply_type = reply_of<Message>;
  using request_type =
      detail::broadcast_request_of<Protocol, Message, detail::kept_field<Fields>...>;
  detail::ask_state* const block =
      detail::open_ask_for<broadcast_replies<reply_type>, Message>(inside());
  auto replies = detail::ask_access::make<future<broadcast_replies<reply_type>>>(block);
  const detail::shared_request<Protocol> started = std::make_shared<request_type>(
      detail::reply_access::make<broadcast_replies<reply_type>>(block), std::move(fields)...);
  const actor_ref<detail::broadcaster<Protocol>> broadcaster = everywhere.broadcaster_;
  broadcaster.tell(detail::broadcast_start<Protocol>{started});
  return broadcast_ask<reply_type>(
      std::move(replies), [broadcaster, pending = std::weak_ptr(started)](duration timeout) {
        if (auto request = pending.lock()) {
          broadcaster.tell(detail::broadcast_timeout<Protocol>{std::move(request), timeout});
        }
      });
}

}  // namespace casty
