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

namespace casty {

namespace detail {

inline constexpr duration ask_timeout = duration::seconds(5);

// Creates the state of an ask, with one reference for the `reply_to` of the request. `receiver` is
// used only in error texts.
[[nodiscard]] ask_state* open_ask(cell* asker, const reply_operations& operations,
                                  const actor_handle& receiver = {});
[[nodiscard]] ask_state* open_ask(system_services* system, const reply_operations& operations,
                                  const actor_handle& receiver = {});

void set_timeout(ask_state* block, duration timeout) noexcept;

// The asker's side: the result of the ask, and its release.
[[nodiscard]] inline errc reply_error(const ask_state* block) noexcept {
  return block->phase == ask_phase::ready ? block->failure : errc::timeout;
}
void release_asker(ask_state* block) noexcept;
[[nodiscard]] ask_failure failure_of(const ask_state* block, errc code) noexcept;

// Writes the target of a lookup into its block, for the text of errors. The block has that many
// bytes for it at the end; a longer text is cut.
inline constexpr std::uint32_t lookup_target_bytes = 256;
void name_lookup_target(ask_state* block, std::string_view path, std::string_view node) noexcept;

// For an ask of an actor. False if the actor has asked itself: it would wait in vain.
[[nodiscard]] bool await_reply(ask_state* block, std::coroutine_handle<> waiting);
void pipe_reply(ask_state* block, pipe* mapping) noexcept;

// For an ask of a thread. `then` is called once, by the thread that ends the ask.
[[nodiscard]] bool is_ask_complete(const ask_state* block) noexcept;
[[nodiscard]] errc wait_for_reply(ask_state* block);
[[nodiscard]] bool wait_for_reply_within(ask_state* block, duration wait_max);
void on_reply(ask_state* block, void* argument, void (*then)(ask_state*, errc) noexcept);
[[nodiscard]] bool await_future(ask_state* block, std::coroutine_handle<> waiting);
[[nodiscard]] errc future_error(const ask_state* block) noexcept;
void pipe_future(ask_state* block, cell* self, pipe* mapping);

// Logs the current exception, which a callback has thrown.
void report_callback(const ask_state* ask) noexcept;

template <class Reply>
[[nodiscard]] result<Reply> take_reply_value(ask_state* block, const ask_failure& failure) {
  if (failure.code == errc{}) {
    return std::move(detail::stored_reply<Reply>(block));
  }
  return failure;
}
template <class Reply>
[[nodiscard]] result<Reply> take_reply_value(ask_state* block, errc failure) {
  if (failure == errc{}) {
    return std::move(detail::stored_reply<Reply>(block));
  }
  return detail::failure_of(block, failure);
}

// Owns the asker's side of an ask.
class ask_handle {
 public:
  explicit ask_handle(ask_state* block) noexcept : block_(block) {}
  ask_handle(ask_handle&& other) noexcept : block_(other.release()) {}
  ask_handle& operator=(ask_handle&& other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~ask_handle() {
    if (block_ != nullptr) {
      release_asker(block_);
    }
  }
  [[nodiscard]] ask_state* get() const noexcept { return block_; }
  [[nodiscard]] ask_state* release() noexcept { return std::exchange(block_, nullptr); }
  [[nodiscard]] ask_state* checked() const {
    if (block_ == nullptr) {
      throw_error(errc::already_taken);
    }
    return block_;
  }

 private:
  ask_state* block_;
};

// The awaiter of an ask. `co_await` returns the reply, or with `outcome()` a result. Not an
// aggregate, because g++ 12 destroys aggregate awaiters twice.
template <class Reply, bool Throws, bool OfThread>
class ask_awaiter {
 public:
  explicit ask_awaiter(ask_state* block) noexcept : handle_(block) {}

  [[nodiscard]] bool await_ready() const noexcept {
    return OfThread ? is_ask_complete(handle_.get()) : handle_.get()->phase == ask_phase::ready;
  }
  [[nodiscard]] bool await_suspend(std::coroutine_handle<> waiting) {
    const bool waits =
        OfThread ? await_future(handle_.get(), waiting) : await_reply(handle_.get(), waiting);
    if (!waits) [[unlikely]] {
      asks_itself_ = true;
    }
    return waits;
  }
  auto await_resume() {
    ask_state* block = handle_.get();
    const errc failure = asks_itself_ ? errc::would_block
                         : OfThread   ? future_error(block)
                                      : reply_error(block);
    if constexpr (Throws) {
      if (failure != errc{}) {
        throw_error(detail::failure_of(block, failure));
      }
      return Reply(std::move(detail::stored_reply<Reply>(block)));
    } else {
      return detail::take_reply_value<Reply>(block, failure);
    }
  }

 private:
  ask_handle handle_;
  bool asks_itself_ = false;
};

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

  /// Awaits a `result` instead of a reply or an exception. Only for coroutine handlers.
  [[nodiscard]] auto outcome() {
    (void)handle_.checked();
    return detail::ask_awaiter<Reply, false, true>(handle_.release());
  }

  /// Suspends a coroutine handler until the reply arrives.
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
  void await_suspend(std::coroutine_handle<> waiting) { (void)await_reply(ask_.get(), waiting); }
  void await_resume() const noexcept {}

 private:
  explicit sleeping(ask_state* block) noexcept
      : unanswered_(reply_access::make<wake_up>(block)), ask_(block) {}

  reply_to<wake_up> unanswered_;
  ask_handle ask_;  // last, and so destroyed first: destroying `unanswered_` would end the ask
};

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
    fields_before_reply_to_are_missing<Message>::look_at_its_declaration();
  } else {
    using positions = std::make_integer_sequence<unsigned, trailing>;
    meta::argument_pack<positions, Fields...> pack{{std::forward<Fields>(fields)}...};
    detail::post_message(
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
  fields_cannot_be_counted<Message>::look_at_its_declaration();
  return ask_access::make<refused<Ask, Message>>(nullptr);
}

// Sends the message that `make` returns. `make` receives an `any_reply`, which converts to the
// message's reply_to.
template <template <class> class Ask, class Asker, class Protocol, class Make>
[[nodiscard]] auto ask_with_lambda(Asker* asker, const actor_ref<Protocol>& ref, Make& make) {
  using message = std::invoke_result_t<Make&, any_reply>;
  using reply_type = typename reply_or_none<message>::type;
  if constexpr (has_uncountable_fields<message>) {
    return detail::ask_with_fields<Ask, message>();
  } else if constexpr (can_ask<message, Protocol>) {
    const actor_handle& to = ref_access::get(ref);
    ask_state* block = detail::open_ask_for<reply_type, message>(asker, to);
    awaitable_with<Ask<reply_type>, Make> made = ask_access::make<Ask<reply_type>>(block);
    const reply_to<reply_type> first = reply_access::make<reply_type>(block);
    detail::post_message(
        to, detail::seal_with<message>(to, ref_access::tag<message>(ref), [&](void* storage) {
          ::new (storage) message(make(any_reply(block)));
        }));
    return made;
  } else {
    lambda_makes_no_request_of<Protocol, message>::see();
    return ask_access::make<Ask<reply_type>>(nullptr);
  }
}

}  // namespace detail

}  // namespace casty
