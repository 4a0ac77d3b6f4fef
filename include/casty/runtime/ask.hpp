/// @file
/// Pending asks: `future` for threads outside of actors, and `pending` for actors.
#pragma once

#include <coroutine>
#include <type_traits>
#include <utility>

#include "casty/core/await_separately.hpp"
#include "casty/core/detail/ask_state.hpp"
#include "casty/core/request.hpp"
#include "casty/core/result.hpp"
#include "casty/runtime/detail/ask_awaiter.hpp"

namespace casty {

namespace detail {

struct ask_access;

}  // namespace detail

/// The pending reply to an ask of an actor. Await it in a coroutine handler, or pass it to
/// `ctx.pipe_to_self`. An actor cannot block to wait for it. If it is destroyed, the reply becomes
/// a dead letter.
///
/// @thread  The actor that asked.
template <class Reply>
class [[nodiscard]] pending {
 public:
  /// Sets the timeout, counted from now; the default is 5 s. The ask then fails with
  /// `errc::timeout`.
  pending within(duration timeout) && {
    detail::set_timeout(handle_.checked(), timeout);
    return std::move(*this);
  }

  /// Awaits a `result` instead of a reply or an exception.
  [[nodiscard]] auto outcome() {
    (void)handle_.checked();
    return detail::ask_awaiter<Reply, false, false>(handle_.release());
  }

  /// Suspends the handler until the reply arrives. To ask several actors in parallel, store the
  /// asks in variables, and then await them one after the other.
  /// @throws  `casty::error` with timeout, no_reply, dead_target, mailbox_full or
  ///          system_terminated. With would_block if the actor has asked itself, because it handles
  ///          no other message while it waits.
  [[nodiscard]] auto operator co_await() {
    (void)handle_.checked();
    return detail::ask_awaiter<Reply, true, false>(handle_.release());
  }

  template <class GetBlocksTheActorUseCoAwaitOrPipeToSelf = Reply>
  Reply get() = delete;
  template <class GetBlocksTheActorUseCoAwaitOrPipeToSelf = Reply>
  result<Reply> wait() = delete;

 private:
  friend detail::ask_access;
  explicit pending(detail::ask_state* block) noexcept : handle_(block) {}

  detail::ask_handle handle_;
};

/// The pending reply to an ask of a thread outside of actors. The first call of `get`, `wait`,
/// `then` or `co_await` takes the reply; later calls throw `errc::already_taken`. Destroying the
/// future discards the reply.
///
/// @thread  Any, one at a time.
template <class Reply>
class [[nodiscard]] future {
 public:
  /// Sets the timeout, counted from now; the default is 5 s. The ask then fails with
  /// `errc::timeout`.
  future within(duration timeout) && {
    detail::set_timeout(handle_.checked(), timeout);
    return std::move(*this);
  }

  /// Blocks until the reply arrives, and returns it.
  /// @throws  `casty::error` with timeout, no_reply, dead_target, mailbox_full or
  ///          system_terminated. With would_block on a thread that runs actors; the reply can then
  ///          still be awaited.
  Reply get() {
    detail::ask_state* block = handle_.checked();
    const errc failure = detail::wait_for_reply(block);
    const detail::ask_handle taken(std::move(handle_));
    if (failure != errc{}) {
      detail::throw_error(detail::failure_of(block, failure));
    }
    return Reply(std::move(detail::stored_reply<Reply>(block)));
  }

  /// Blocks until the ask has ended, with a reply or an error, but no longer than `wait_max`.
  /// Returns false if the ask is still pending; it continues.
  /// @throws  `casty::error` with already_taken, or with would_block like `get`.
  [[nodiscard]] bool is_ready_within(duration wait_max) {
    return detail::wait_for_reply_within(handle_.checked(), wait_max);
  }

  /// Like `get`, but returns errors as a value. Throws only would_block and already_taken.
  result<Reply> wait() {
    detail::ask_state* block = handle_.checked();
    const errc failure = detail::wait_for_reply(block);
    const detail::ask_handle taken(std::move(handle_));
    return detail::take_reply_value<Reply>(block, failure);
  }

  /// Calls `callback(result<Reply>)` once. The callback runs on the thread that replies, or on the
  /// calling thread if the ask has already ended. After a timeout it runs on the thread of the
  /// system's timers, and delays them. Therefore it must not block. An exception from the callback
  /// is logged.
  template <class Callback>
  void then(Callback callback) && {
    detail::ask_state* block = handle_.checked();
    detail::block_guard guard(detail::allocate_block(sizeof(Callback)), sizeof(Callback));
    ::new (guard.block) Callback(std::move(callback));
    void* argument = std::exchange(guard.block, nullptr);
    (void)handle_.release();
    detail::on_reply(block, argument, [](detail::ask_state* ended, errc failure) noexcept {
      const detail::ask_handle taken(ended);
      auto* call = static_cast<Callback*>(ended->waiting);
      try {
        (*call)(detail::take_reply_value<Reply>(ended, failure));
      } catch (...) {
        detail::report_callback(ended);
      }
      call->~Callback();
      detail::free_block(call, sizeof(Callback));
    });
  }

  /// Awaits a `result` instead of a reply or an exception.
  [[nodiscard]] auto outcome() {
    (void)handle_.checked();
    return detail::ask_awaiter<Reply, false, true>(handle_.release());
  }

  /// Suspends a coroutine of any type until the reply arrives. A coroutine that runs in an actor
  /// resumes in that actor. Any other one resumes like the callback of `then`, and must not block.
  [[nodiscard]] auto operator co_await() {
    (void)handle_.checked();
    return detail::ask_awaiter<Reply, true, true>(handle_.release());
  }

 private:
  friend detail::ask_access;
  explicit future(detail::ask_state* block) noexcept : handle_(block) {}

  detail::ask_handle handle_;
};

namespace detail {

template <class Reply>
inline constexpr bool is_own_awaitable<future<Reply>> = true;

struct ask_access {
  template <class Ask>
  [[nodiscard]] static Ask make(ask_state* block) noexcept {
    return Ask(block);
  }
  template <class Ask>
  [[nodiscard]] static ask_state* take(Ask& ask) {
    (void)ask.handle_.checked();
    return ask.handle_.release();
  }
};

// The awaiter of an actor's ask in a task. It takes the ask from a `pending`, or borrows it from
// the result of `outcome()`.
template <class Reply, bool Throws>
class pending_awaiter {
 public:
  explicit pending_awaiter(pending<Reply>& asked) : ask_(ask_access::take(asked)) {}
  explicit pending_awaiter(ask_awaiter<Reply, false, false>& owner) noexcept : ask_{owner.get()} {}

  [[nodiscard]] bool await_ready() const noexcept { return ask_.get()->phase == ask_phase::ready; }
  [[nodiscard]] bool await_suspend(std::coroutine_handle<> waiting) {
    return detail::await_reply(ask_.get(), waiting);
  }
  auto await_resume() {
    ask_state* block = ask_.get();
    const errc failure = await_ready() ? block->failure : incomplete_error(block, nullptr);
    return detail::result_of_await<Reply, Throws>(block, failure);
  }

 private:
  struct borrowed {
    [[nodiscard]] ask_state* get() const noexcept { return block; }
    ask_state* block;
  };
  std::conditional_t<Throws, ask_handle, borrowed> ask_;
};
template <class Reply>
struct task_awaiter_of<pending<Reply>> : std::type_identity<pending_awaiter<Reply, true>> {};
template <class Reply>
struct task_awaiter_of<ask_awaiter<Reply, false, false>>
    : std::type_identity<pending_awaiter<Reply, false>> {};

template <class Reply, class Request = void, class Asker>
[[nodiscard]] ask_state* open_ask_for(Asker* asker, const actor_handle& receiver = {}) {
  static_assert(alignof(Reply) <= block_unit,
                "casty::reply_to: a reply is aligned to more than 64 bytes; keep the "
                "over-aligned part behind a pointer");
  return detail::open_ask(asker, reply_operations_of<Reply, Request>, receiver);
}

struct wake_up {};

// An ask without a replier, which ends at its timeout.
class [[nodiscard]] sleeping {
 public:
  sleeping(cell* actor, duration span) : sleeping(open_ask_for<wake_up>(actor)) {
    set_timeout(ask_.get(), span);
  }

  [[nodiscard]] bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> waiting) {
    (void)await_reply(ask_.get(), waiting, guest_);
  }
  template <class Value>
  void await_suspend(task_handle<Value> waiting) {
    (void)detail::await_reply(ask_.get(), waiting);
  }
  void await_resume() const noexcept {}

 private:
  explicit sleeping(ask_state* block) noexcept
      : unanswered_(reply_access::make<wake_up>(block)), ask_(block) {}

  reply_to<wake_up> unanswered_;
  ask_handle ask_;  // destroyed before `unanswered_`, whose destructor would end the ask
  guest_slot guest_;
};
template <>
inline constexpr bool is_own_awaitable<sleeping> = true;

// The result type of an ask that does not compile.
template <template <class> class Ask, class Message>
using refused = Ask<typename reply_or_none<Message>::type>;

// Constructs the request in its envelope, and sends it.
template <template <class> class Ask, class Message, class Asker, class Protocol, class... Fields>
  requires(!has_uncountable_fields<Message>)
[[nodiscard]] auto ask_with_fields(Asker* asker, const actor_ref<Protocol>& ref,
                                   Fields&&... fields) {
  using reply_type = reply_of<Message>;
  constexpr unsigned leading = reply_at<Message>;
  constexpr unsigned trailing = sizeof...(Fields);
  const actor_handle& to = ref_access::get(ref);
  ask_state* block = detail::open_ask_for<reply_type, Message>(asker, to);
  awaitable_with<Ask<reply_type>, Fields...> made = ask_access::make<Ask<reply_type>>(block);
  reply_to<reply_type> reply = reply_access::make<reply_type>(block);
  if constexpr (trailing < leading) {
    fields_before_reply_to_are_missing<Message>::see();
  } else {
    using positions = std::make_integer_sequence<unsigned, trailing>;
    meta::argument_pack<positions, Fields...> pack{{std::forward<Fields>(fields)}...};
    detail::post_sealed<marked_urgent<Message>>(
        to, detail::seal_with<Message>(to, ref_access::tag<Message>(ref), [&](void* storage) {
          detail::build_request<Message>(storage, std::make_integer_sequence<unsigned, leading>{},
                                         std::make_integer_sequence<unsigned, trailing - leading>{},
                                         pack, std::move(reply));
        }));
  }
  return made;
}
// Refs of higher layers, such as `entity_ref`, send asks themselves.
template <template <class> class Ask, class Message, class Asker, template <class> class Ref,
          class Protocol, class... Fields>
  requires(!std::is_same_v<Ref<Protocol>, actor_ref<Protocol>>)
[[nodiscard]] auto ask_with_fields(Asker* asker, const Ref<Protocol>& ref, Fields&&... fields) {
  return ref.template ask_from<Ask, Message>(asker, std::forward<Fields>(fields)...);
}
template <template <class> class Ask, class Message, class... Arguments>
[[nodiscard]] auto ask_with_fields(Arguments&&...) {
  fields_cannot_be_counted<Message>::see();
  return ask_access::make<refused<Ask, Message>>(nullptr);
}

// The only parameter of a function.
template <class Made, class Parameter>
std::type_identity<Parameter> only_parameter(Made (*)(Parameter));
template <class Made, class Class, class Parameter>
std::type_identity<Parameter> only_parameter(Made (Class::*)(Parameter));
template <class Made, class Class, class Parameter>
std::type_identity<Parameter> only_parameter(Made (Class::*)(Parameter) const);
template <class Make>
auto only_parameter(const Make&) -> decltype(detail::only_parameter(&Make::operator()));

template <class Reply>
std::type_identity<Reply> reply_named_in(const reply_to<Reply>&);
template <class Make>
using named_reply = decltype(detail::reply_named_in(
    std::declval<typename decltype(detail::only_parameter(std::declval<Make&>()))::type>()));

template <template <class> class Ask, class Message, class Reply, class Asker, class Protocol,
          class Make>
[[nodiscard]] auto ask_with_made(Asker* asker, const actor_ref<Protocol>& ref, Make& make) {
  const actor_handle& to = ref_access::get(ref);
  ask_state* block = detail::open_ask_for<Reply, Message>(asker, to);
  awaitable_with<Ask<Reply>, Make> made = ask_access::make<Ask<Reply>>(block);
  const reply_to<Reply> first = reply_access::make<Reply>(block);
  detail::post_sealed<marked_urgent<Message>>(
      to, detail::seal_with<Message>(to, ref_access::tag<Message>(ref), [&](void* storage) {
        ::new (storage) Message(make(any_reply(block)));
      }));
  return made;
}

// Sends the message that `make` returns. `make` receives an `any_reply`, which converts to the
// message's reply_to. If the parameter of `make` is a `reply_to`, the fields are not inspected.
template <template <class> class Ask, class Asker, class Protocol, class Make>
[[nodiscard]] auto ask_with_lambda(Asker* asker, const actor_ref<Protocol>& ref, Make& make) {
  using message = std::invoke_result_t<Make&, any_reply>;
  if constexpr (accepts<Protocol, message> && requires { typename named_reply<Make>; }) {
    return detail::ask_with_made<Ask, message, typename named_reply<Make>::type>(asker, ref, make);
  } else if constexpr (has_uncountable_fields<message>) {
    return detail::ask_with_fields<Ask, message>();
  } else if constexpr (can_ask<message, Protocol>) {
    return detail::ask_with_made<Ask, message, reply_of<message>>(asker, ref, make);
  } else {
    lambda_makes_no_request_of<Protocol, message>::see();
    return ask_access::make<refused<Ask, message>>(nullptr);
  }
}

}  // namespace detail

}  // namespace casty
