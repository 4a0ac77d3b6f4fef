/// @file
/// Broadcast: one actor on each member of a cluster, behind a single ref.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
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

template <class Protocol>
struct broadcaster;
template <class Protocol>
using broadcaster_context = actor_context<broadcaster<Protocol>>;

// An ask of all members. The broadcaster uses it, after the asker has created it.
template <class Protocol>
class broadcast_request {
 public:
  broadcast_request() = default;
  broadcast_request(const broadcast_request&) = delete;
  broadcast_request& operator=(const broadcast_request&) = delete;
  virtual ~broadcast_request() = default;

  // Asks one member. Its reply leads to a `broadcast_progress`.
  virtual void send(broadcaster_context<Protocol>& ctx, const std::string& member,
                    const actor_ref<Protocol>& actor,
                    const std::shared_ptr<broadcast_request>& self) = 0;
  virtual void set_missing(const std::string& member, std::string reason) = 0;
  virtual void finish() = 0;

  std::uint64_t number = 0;       // of the broadcaster
  std::set<std::string> unasked;  // members whose actor is not known yet
  std::set<std::string> asked;    // members that have not replied
};
template <class Protocol>
using shared_request = std::shared_ptr<broadcast_request<Protocol>>;

template <class Protocol>
struct broadcast_tell {
  std::function<void(const actor_ref<Protocol>&)> send;
};
template <class Protocol>
struct broadcast_start {
  shared_request<Protocol> request;
};
template <class Protocol>
struct broadcast_progress {
  shared_request<Protocol> request;
};
template <class Protocol>
struct broadcast_timeout {
  shared_request<Protocol> request;
  duration timeout;
};
template <class Protocol>
struct broadcast_expired {
  shared_request<Protocol> request;
};
struct local_actor_ended {};

template <class Protocol>
struct broadcaster
    : protocol<listing<Protocol>, member_removed, broadcast_tell<Protocol>,
               broadcast_start<Protocol>, broadcast_progress<Protocol>, broadcast_timeout<Protocol>,
               broadcast_expired<Protocol>, local_actor_ended> {};

// The state of a broadcaster, which sends the messages of one node to all members.
template <class Protocol>
class broadcast_state {
 public:
  using context = broadcaster_context<Protocol>;

  explicit broadcast_state(std::string name) : name_(std::move(name)) {}

  void set_actors(context& ctx, const listing<Protocol>& found) {
    actors_.clear();
    for (const actor_ref<Protocol>& each : found) {
      const actor_path path = each.path();
      const std::string_view node = path.view().substr(0, path.view().find('/'));
      actors_.insert_or_assign(node.empty() ? node_of(ctx.system()).address() : std::string(node),
                               each);
    }
    for (const auto& [number, each] : requests_) {
      send(ctx, each);
    }
  }
  void tell(const broadcast_tell<Protocol>& message) const {
    for (const auto& [member, actor] : actors_) {
      message.send(actor);
    }
  }
  void start(context& ctx, const shared_request<Protocol>& request) {
    const clustered_actor_system& node = node_of(ctx.system());
    for (const cluster_member& each : node.members()) {
      if (each.status == member_status::up) {
        request->unasked.insert(each.address);
      }
    }
    if (request->unasked.empty()) {  // this node belongs to no cluster
      request->unasked.insert(node.address());
    }
    request->number = ++last_number_;
    requests_.emplace(request->number, request);
    set_timeout(ctx, request, ask_timeout);
    send(ctx, request);
  }
  void set_timeout(context& ctx, const shared_request<Protocol>& request, duration timeout) {
    if (requests_.contains(request->number)) {
      ctx.timers().once(std::to_string(request->number), broadcast_expired<Protocol>{request},
                        timeout);
    }
  }
  void remove(context& ctx, const std::string& member) {
    for (const auto& [number, each] : std::map(requests_)) {
      if (each->unasked.erase(member) != 0) {
        each->set_missing(member, "it was removed from the cluster");
      }
      finish_if_complete(ctx, each);
    }
  }
  void finish_if_complete(context& ctx, const shared_request<Protocol>& request) {
    if (request->unasked.empty() && request->asked.empty() &&
        requests_.erase(request->number) != 0) {
      ctx.timers().cancel(std::to_string(request->number));
      request->finish();
    }
  }
  void expire(const shared_request<Protocol>& request) {
    if (requests_.erase(request->number) != 0) {
      for (const std::string& member : request->unasked) {
        request->set_missing(member, "it has no actor '" + name_ + "'");
      }
      for (const std::string& member : request->asked) {
        request->set_missing(member, "it has not replied in time");
      }
      request->finish();
    }
  }

 private:
  void send(context& ctx, const shared_request<Protocol>& request) {
    for (const auto& [member, actor] : actors_) {
      if (request->unasked.erase(member) != 0) {
        request->asked.insert(member);
        request->send(ctx, member, actor, request);
      }
    }
  }

  std::string name_;
  std::map<std::string, actor_ref<Protocol>> actors_;  // by member
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, shared_request<Protocol>> requests_;
};

template <class Protocol>
[[nodiscard]] behavior<broadcaster<Protocol>> broadcaster_of(const std::string& name,
                                                             const service_key<Protocol>& key,
                                                             const actor_ref<Protocol>& local) {
  using state = broadcast_state<Protocol>;
  using context = broadcaster_context<Protocol>;
  return behaviors::setup<broadcaster<Protocol>>([name, key, local](context& own) {
    receptionist(own.system()).subscribe(key, own.self());
    own.system().event_stream().template subscribe<member_removed>(own.self());
    own.watch_with(local, local_actor_ended{});
    return behaviors::with_state<broadcaster<Protocol>>(
        state(name),
        [](context& ctx, state& broadcasts, const listing<Protocol>& found) {
          broadcasts.set_actors(ctx, found);
          return behaviors::same;
        },
        [](context& ctx, state& broadcasts, const member_removed& event) {
          broadcasts.remove(ctx, event.member.address);
          return behaviors::same;
        },
        [](state& broadcasts, const broadcast_tell<Protocol>& m) {
          broadcasts.tell(m);
          return behaviors::same;
        },
        [](context& ctx, state& broadcasts, const broadcast_start<Protocol>& m) {
          broadcasts.start(ctx, m.request);
          return behaviors::same;
        },
        [](context& ctx, state& broadcasts, const broadcast_progress<Protocol>& m) {
          broadcasts.finish_if_complete(ctx, m.request);
          return behaviors::same;
        },
        [](context& ctx, state& broadcasts, const broadcast_timeout<Protocol>& m) {
          broadcasts.set_timeout(ctx, m.request, m.timeout);
          return behaviors::same;
        },
        [](state& broadcasts, const broadcast_expired<Protocol>& m) {
          broadcasts.expire(m.request);
          return behaviors::same;
        },
        [](local_actor_ended) { return behaviors::stopped; });
  });
}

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
  /// Sends a copy to the actor of each member. From one sender, messages arrive in order. A member
  /// takes part as soon as this node knows its actor: see `receptionist`.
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
