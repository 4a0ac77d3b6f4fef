/// @file
/// `actor_context`: the functions that an actor's handlers can call, usually named `ctx`.
#pragma once

#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/behavior.hpp"
#include "casty/core/detail/shared_function.hpp"
#include "casty/core/terminated.hpp"
#include "casty/meta/copyable.hpp"
#include "casty/runtime/ask.hpp"
#include "casty/runtime/children.hpp"
#include "casty/runtime/detail/fan_out_entry.hpp"
#include "casty/runtime/detail/mapped_pipe.hpp"
#include "casty/runtime/detail/stash.hpp"
#include "casty/runtime/log.hpp"
#include "casty/runtime/options.hpp"
#include "casty/runtime/timers.hpp"

namespace casty {

class actor_system;

namespace detail {

// The handle of the actor that is running on this thread.
[[nodiscard]] inline actor_handle self_of(const cell* actor) noexcept {
  const auto* head = reinterpret_cast<const cell_head*>(actor);
  return {const_cast<cell*>(actor), __atomic_load_n(&head->generation, __ATOMIC_RELAXED),
          static_cast<std::int32_t>(head->permits) > 0 ? may_be_full : 0};
}
[[nodiscard]] system_services* system_of(cell* actor) noexcept;
[[nodiscard]] actor_system& facade_of(cell* actor) noexcept;
[[nodiscard]] actor_handle spawn_child(cell* parent, behavior_base&& first, std::string_view name,
                                       const spawn_options& options);
void request_stop(const actor_handle& actor) noexcept;
// Stops an actor if it is idle after the messages that are in its mailbox now. An idle actor has no
// queued or stashed messages, does not wait for a reply, and has only idle children.
// - If the actor is idle, `idle` is sent before the end of the actor is reported.
// - Otherwise `busy` is sent, and the actor keeps running.
void stop_when_idle(const actor_handle& actor, envelope* busy, envelope* idle);
// Null for an actor without a parent.
[[nodiscard]] actor_handle parent_of(const cell* actor) noexcept;
// Sends `end` to `watcher` when `watched` has stopped; immediately if it has already stopped. If
// `ended` is not null, the path of `watched` is stored in this ref of the message.
void watch(cell* watcher, const actor_handle& watched, envelope* end, any_ref* ended);
void unwatch(cell* watcher, const actor_handle& watched);
void add_exit_action(cell* actor, shared_function<void()> action);
[[nodiscard]] duration time_of(const cell* actor) noexcept;

}  // namespace detail

template <class Protocol>
class actor_reminders;
class entity_outbox;

/// Gives an actor access to itself and to its system. Handlers receive it as `ctx`. It is valid
/// until the actor stops, so behaviors and mappers may capture it by reference.
///
/// @thread  Only the thread of the actor.
template <class Protocol>
class actor_context {
 public:
  // For the runtime. Users receive a context in their handlers.
  explicit actor_context(detail::cell* actor) noexcept : actor_(actor) {}

  /// A ref to this actor.
  [[nodiscard]] actor_ref<Protocol> self() const noexcept {
    return detail::ref_access::make<Protocol>(detail::self_of(actor_));
  }

  /// Starts a child, which stops together with this actor.
  ///
  /// @param name  Unique among the running children: 1 to 127 letters, digits and
  ///              `-_.~:@+=,!*()'&;$`, not beginning with `$`. Empty for no name.
  /// @throws      `casty::error` with name_taken. With bad_behavior if `child` is
  ///              `same`, `unhandled` or `restart`. With unavailable if the thread of a blocking
  ///              child cannot be started.
  template <class Child>
  actor_ref<Child> spawn(behavior<Child> child, std::string_view name = {},
                         const spawn_options& options = {}) {
    return detail::ref_access::make<Child>(
        detail::spawn_child(actor_, std::move(child), name, options));
  }
  /// The same without a name: `spawn(child, {.mailbox = {.capacity = 100}})`.
  template <class Child>
  actor_ref<Child> spawn(behavior<Child> child, const spawn_options& options) {
    return spawn(std::move(child), std::string_view(), options);
  }
  // Without it, `spawn(child, {})` would be ambiguous.
  template <class Child>
  actor_ref<Child> spawn(behavior<Child> child, const char (& /*no_name*/)[1]) {
    return spawn(std::move(child));
  }

  [[nodiscard]] child_range children() const noexcept { return child_range(actor_); }

  /// Stops any actor. The actor takes no further message; first its children stop, then the actor
  /// itself. Does nothing if the actor has already stopped.
  template <class Other>
  void stop(const actor_ref<Other>& actor) {
    detail::request_stop(detail::ref_access::get(actor));
  }

  void stop(const any_ref& actor) { detail::request_stop(detail::actor_handle(actor)); }

  /// Sends `casty::terminated` to this actor once, when `actor` has stopped; immediately if it has
  /// already stopped. Watching the same actor again has no effect.
  template <class Other>
    requires accepts<Protocol, terminated>
  void watch(const actor_ref<Other>& actor) {
    watch(any_ref(actor));
  }
  void watch(const any_ref& actor)
    requires accepts<Protocol, terminated>
  {
    detail::envelope* end = seal(terminated{actor});
    detail::watch(actor_, detail::actor_handle(actor), end,
                  &detail::payload_of<terminated>(end).ref);
  }
  template <class Ref, class ProtocolLacksTerminatedUseWatchWith = Protocol>
    requires(!accepts<ProtocolLacksTerminatedUseWatchWith, terminated>)
  void watch(const Ref& actor) = delete;

  /// Like `watch`, but sends `message` instead of `casty::terminated`.
  template <class Other, class Message>
    requires accepts<Protocol, Message>
  void watch_with(const actor_ref<Other>& actor, Message message) {
    detail::watch(actor_, detail::ref_access::get(actor), seal(std::move(message)), nullptr);
  }
  template <class Message>
    requires accepts<Protocol, Message>
  void watch_with(const any_ref& actor, Message message) {
    detail::watch(actor_, detail::actor_handle(actor), seal(std::move(message)), nullptr);
  }
  template <class Ref, class NotInProtocol>
    requires(!accepts<Protocol, NotInProtocol>)
  void watch_with(const Ref& actor, NotInProtocol) = delete;

  /// Cancels a watch. Its message no longer arrives, even if it has already been sent.
  template <class Other>
  void unwatch(const actor_ref<Other>& actor) {
    detail::unwatch(actor_, detail::ref_access::get(actor));
  }
  void unwatch(const any_ref& actor) { detail::unwatch(actor_, detail::actor_handle(actor)); }

  /// Sends a request to `ref`, and returns the pending reply. The request is a `Message`,
  /// constructed from `fields` and from a `reply_to`, which is inserted at its position.
  ///
  /// `ref` is an `actor_ref` or an `entity_ref`.
  ///
  /// @returns  The pending reply, to be awaited or piped.
  template <class Message, template <class> class Ref, class Other, class... Fields,
            detail::if_can_ask<Message, Other> = 0>
  auto ask(const Ref<Other>& ref, Fields&&... fields) {
    return detail::ask_with_fields<pending, Message>(actor_, ref, std::forward<Fields>(fields)...);
  }
  /// Sends the request that `make` returns. `make` receives the `reply_to` as its argument.
  template <class Other, class Make, detail::if_takes_reply<Make> = 0>
  auto ask(const actor_ref<Other>& ref, Make make) {
    return detail::ask_with_lambda<pending>(actor_, ref, make);
  }
  /// The same for an `entity_ref`. For a `sharded_ref`, `make` returns a `shard_envelope`.
  template <class Ref, class Make, class = detail::entity_protocol_of<Ref>,
            detail::if_takes_reply<Make> = 0>
  auto ask(const Ref& ref, Make make) {
    return ref.template ask_with_lambda_from<pending>(actor_, make);
  }
  template <class MessageNeedsExactlyOneReplyTo, template <class> class Ref, class Other,
            class... Fields, detail::if_no_request<MessageNeedsExactlyOneReplyTo, Other> = 0>
  pending<detail::no_reply_type> ask(const Ref<Other>& ref, Fields&&...) = delete;
  template <class RequestNotInProtocol, template <class> class Ref, class Other, class... Fields,
            detail::if_foreign<RequestNotInProtocol, Other> = 0>
  detail::refused<pending, RequestNotInProtocol> ask(const Ref<Other>& ref, Fields&&...) = delete;
  template <template <class> class Ref, class Other, class Request,
            detail::if_whole_request<Request, Other> = 0>
  detail::refused<pending, Request> ask(const Ref<Other>&, Request) = delete;  // ask<Request>(ref)

  /// Asks each of `refs`, and gathers all results: see `actor_system::ask_all`.
  template <class Message, class Refs = detail::narrowed_refs<Message>, class... Fields>
  auto ask_all(Refs&& refs, Fields&&... fields) {
    return detail::ask_many<pending, Message, detail::gather::all>::send(
        actor_, std::forward<Refs>(refs), std::forward<Fields>(fields)...);
  }
  template <class Message, class Ref, class... Fields>
  auto ask_all(std::initializer_list<Ref>&& refs, Fields&&... fields) {
    return ask_all<Message>(refs, std::forward<Fields>(fields)...);
  }
  /// Asks each of `refs`, and takes the first reply: see `actor_system::ask_any`.
  template <class Message, class Refs = detail::narrowed_refs<Message>, class... Fields>
  auto ask_any(Refs&& refs, Fields&&... fields) {
    return detail::ask_many<pending, Message, detail::gather::any>::send(
        actor_, std::forward<Refs>(refs), std::forward<Fields>(fields)...);
  }
  template <class Message, class Ref, class... Fields>
  auto ask_any(std::initializer_list<Ref>&& refs, Fields&&... fields) {
    return ask_any<Message>(refs, std::forward<Fields>(fields)...);
  }

  /// Starts an operation that ends with a callback, and returns its result like the reply to an
  /// ask:
  ///
  ///     auto address = co_await ctx.await<Address>([&](casty::reply_to<Address> done) {
  ///       resolver.resolve(name, [done](Address found) { done.tell(found); });
  ///     });
  ///
  /// `start` runs immediately. Any thread may call `done.tell`, once. If the last copy of `done` is
  /// destroyed without a call, the wait ends with `no_reply`.
  ///
  /// @returns  The pending result, to be awaited or piped. It has the same timeout as an ask.
  template <class Result, class Start>
    requires std::is_invocable_v<Start&, reply_to<Result>>
  auto await(Start start) -> detail::awaitable_with<pending<Result>, Start> {
    detail::ask_state* block = detail::open_ask_for<Result>(actor_);
    auto started = detail::ask_access::make<pending<Result>>(block);
    start(detail::reply_access::make<Result>(block));
    return started;
  }

  /// Suspends the handler for `span`: `co_await ctx.sleep(50ms)`. Meanwhile the actor handles no
  /// other message, but does not block its thread.
  [[nodiscard]] detail::sleeping sleep(duration span) { return detail::sleeping(actor_, span); }

  /// Turns a pending reply into a message to this actor:
  ///
  ///     (result<Reply>) -> a message of Protocol, or nothing
  ///
  /// The mapper runs on the actor's thread, between other messages. The actor does not wait for the
  /// reply.
  template <class Reply, class Mapper>
  void pipe_to_self(pending<Reply> pending_reply, Mapper mapper) {
    detail::ask_handle asked(detail::ask_access::take(pending_reply));
    detail::pipe* mapping = detail::make_pipe<Protocol, Reply>(std::move(mapper));
    detail::pipe_reply(asked.release(), mapping);
  }
  template <class Reply, class Mapper>
  void pipe_to_self(future<Reply> pending_reply, Mapper mapper) {
    detail::ask_handle asked(detail::ask_access::take(pending_reply));
    detail::pipe* mapping = detail::make_pipe<Protocol, Reply>(std::move(mapper));
    detail::pipe_future(asked.release(), actor_, mapping);
  }
  /// The same with a key, for a `pending` or a `future`. Cancels an earlier pipe with this key.
  /// The keys of timers are separate.
  template <class Ask, class Mapper, class Reply = detail::reply_of_ask<Ask>>
  void pipe_to_self(std::string_view key, Ask pending_reply, Mapper mapper) {
    detail::ask_handle ask(detail::ask_access::take(pending_reply));
    detail::pipe_with_key(actor_, key, ask, detail::make_pipe<Protocol, Reply>(std::move(mapper)));
  }
  /// Destroys the mapper of a pipe, so that no message comes, even if the reply has arrived.
  /// Returns false if no pipe has this key. A pipe has its key until its mapper is called, and
  /// while its message is stashed.
  bool cancel_pipe(std::string_view key) noexcept { return detail::cancel_pipe(actor_, key); }

  /// Stores a message for later. The capacity of the mailbox does not limit the stash. The message
  /// of a timer, pipe or watch is dropped if a later handler cancels that, or if its owner ends.
  template <class Message, class Bare = std::remove_cvref_t<Message>>
    requires accepts<Protocol, Bare>
  void stash(Message&& message) {
    if constexpr (detail::can_be_stashed<Message, Bare>) {
      detail::stash(actor_, seal(std::forward<Message>(message)));
    } else {
      stash_cannot_copy<Bare>::see();
    }
  }
  template <class NotInProtocol>
    requires(!accepts<Protocol, std::remove_cvref_t<NotInProtocol>>)
  void stash(NotInProtocol) = delete;
  /// Puts all stashed messages back into the mailbox, in their order, before the waiting messages.
  /// Urgent messages still precede ordinary ones.
  void unstash_all() noexcept { detail::unstash_all(actor_); }
  /// The same for the oldest `count` messages, or for all if there are fewer. If the handler of
  /// such a message stashes it again, it regains its place in the stash.
  /// @cost  For each released message, one allocation, and at most logarithmic time.
  void unstash(std::size_t count) noexcept { detail::unstash(actor_, count); }
  /// The number of messages in the stash, in constant time.
  [[nodiscard]] std::size_t stashed() const noexcept { return detail::stash_size(actor_); }

  /// Calls `action` when the current `behaviors::state` ends: before the next behavior begins, and
  /// also at a restart or stop. The state's children have stopped by then, and its data still
  /// exists. Later actions run first. An exception is a failure of the actor; during a restart or
  /// stop, it is only logged.
  ///
  /// @throws  `casty::error` with bad_behavior if the actor is in no `behaviors::state`.
  template <class Action>
    requires std::is_invocable_v<Action&>
  void on_exit(Action action) {
    detail::add_exit_action(actor_, detail::as_action(std::move(action)));
  }

  /// The monotonic time of the system, since an arbitrary moment. It is virtual in tests.
  [[nodiscard]] duration now() const noexcept { return detail::time_of(actor_); }

  /// Timers that send messages to this actor.
  [[nodiscard]] actor_timers<Protocol> timers() const noexcept {
    return actor_timers<Protocol>(actor_, self());
  }
  /// Sends `message` to another actor after `delay`, unless this actor stops or restarts before.
  /// The key shares the namespace of `timers()`.
  template <class Other, class Message>
    requires accepts<Other, std::remove_cvref_t<Message>>
  void schedule(std::string_view key, const actor_ref<Other>& to, Message&& message,
                duration delay) {
    detail::set_timer_once(actor_, key, to, std::forward<Message>(message), delay);
  }
  /// The same for an entity. The timer is in the memory of this node, and is lost with it.
  template <class Other, class Message>
    requires accepts<Other, std::remove_cvref_t<Message>>
  void schedule(std::string_view key, const entity_ref<Other>& to, Message&& message,
                duration delay) {
    to.schedule_from(actor_, key, std::forward<Message>(message), delay);
  }
  template <template <class> class Ref, class Other, class NotInProtocol>
    requires(!accepts<Other, std::remove_cvref_t<NotInProtocol>>)
  void schedule(std::string_view key, const Ref<Other>& to, NotInProtocol, duration delay) = delete;

  /// Sends a copy of `message` to this actor whenever it has handled no message for `span`. Ends
  /// with `cancel_receive_timeout`, with a restart, or when the actor stops. An actor is not idle
  /// while a handler is suspended or messages wait.
  ///
  /// @throws  `casty::error` with bad_argument if `span` is under a microsecond.
  template <class Message>
    requires accepts<Protocol, Message> && meta::is_copyable<Message>
  void set_receive_timeout(duration span, const Message& message) {
    detail::set_receive_timeout(actor_, detail::timer_plan{{},
                                                           detail::self_of(actor_),
                                                           seal(Message(message)),
                                                           &detail::copy_sealed<Message>,
                                                           span});
  }
  template <class NotACopyableMessageOfProtocol>
    requires(!accepts<Protocol, NotACopyableMessageOfProtocol> ||
             !meta::is_copyable<NotACopyableMessageOfProtocol>)
  void set_receive_timeout(duration span, const NotACopyableMessageOfProtocol&) = delete;
  void cancel_receive_timeout() noexcept { detail::cancel_receive_timeout(actor_); }

  [[nodiscard]] actor_system& system() const noexcept { return detail::facade_of(actor_); }

  /// A logger that adds the names of the system and of this actor.
  [[nodiscard]] logger log() const noexcept { return logger(detail::system_of(actor_), actor_); }

  // These are functions of `command_context`. A handler of `event_sourced` must name that type.
  // diagnostic
  template <class TakeACommandContextInsteadOfAuto = Protocol>
  actor_reminders<Protocol> reminders() const = delete;
  template <class TakeACommandContextInsteadOfAuto = Protocol>
  entity_outbox outbox() const = delete;
  template <class TakeACommandContextInsteadOfAuto>
  void after_commit(TakeACommandContextInsteadOfAuto) const = delete;
  template <class TakeACommandContextInsteadOfAuto = Protocol>
  void erase() const = delete;

 private:
  // Makes a message to this actor.
  template <class Message, class Bare = std::remove_cvref_t<Message>>
  [[nodiscard]] detail::envelope* seal(Message&& message) const {
    constexpr auto tag = static_cast<std::uint16_t>(meta::index_of<messages_of<Protocol>, Bare>);
    return detail::seal_with<Bare>(detail::self_of(actor_), tag, [&](void* storage) {
      ::new (storage) Bare(std::forward<Message>(message));
    });
  }

  detail::cell* actor_;
};

}  // namespace casty
