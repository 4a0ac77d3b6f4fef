/// @file
/// `reply_to`: the receiver of a reply, which is a waiting ask, an actor, or nothing.
#pragma once

#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/ask_state.hpp"
#include "casty/core/field_numbers.hpp"
#include "casty/core/ref.hpp"
#include "casty/core/result.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a reply whose type cannot hold all values of the argument's type.
template <class Reply, class Value>
struct value_may_not_fit_the_reply : detail::diagnostic {
  static_assert(detail::is_free_of<value_may_not_fit_the_reply>,
                "casty::reply_to: the value may not fit the reply; convert it with static_cast, "
                "or give the reply a wider type");
};

namespace detail {

struct reply_access;

// True for a `result` that stands for a reply or its failure, and is not a reply itself.
template <class Value, class Reply>
concept is_result_of =
    __is_same(std::remove_cvref_t<Value>, result<Reply>) && !std::is_convertible_v<Value, Reply>;

}  // namespace detail

/// Takes the place of a `reply_to` when the sender of a request does not need the reply.
struct ignored_t {
  explicit constexpr ignored_t() noexcept = default;
};
inline constexpr ignored_t ignored{};

/// Sends the reply to a request. A message with a `reply_to` field is a request, and the compiler
/// knows the type of its reply.
///
/// An ask takes the first reply through any copy; later replies become dead letters. When the last
/// copy is destroyed without a reply, the ask fails with `errc::no_reply`. An actor takes every
/// reply, in order. Both rules also apply between nodes.
///
/// @tparam Reply  The type of the reply.
/// @thread         Different threads may use different copies.
template <class Reply>
class reply_to {
 public:
  /// Discards the reply.
  reply_to(ignored_t) noexcept : reply_to(nullptr, 0, nobody) {}

  /// Sends the reply to `actor`, as an ordinary message that its protocol accepts.
  template <class Protocol, detail::if_defined_or<Protocol, Reply> = 0>
    requires accepts<Protocol, Reply>
  reply_to(const actor_ref<Protocol>& actor) {
    const detail::actor_handle to = detail::ref_access::get(actor_ref<Reply>(actor));
    to_ = to.actor;
    generation_ = to.generation;
    table_ = to.table;
  }

  reply_to(const reply_to& other) noexcept : reply_to(other.to_, other.generation_, other.table_) {
    if (table_ == of_ask) {
      detail::add_reference(block());
    }
  }
  reply_to(reply_to&& other) noexcept : reply_to(other.to_, other.generation_, other.table_) {
    if (table_ == of_ask) {
      other.to_ = other.block()->home;
      other.table_ = spent;
    }
  }
  reply_to& operator=(reply_to other) noexcept {
    std::swap(to_, other.to_);
    std::swap(generation_, other.generation_);
    std::swap(table_, other.table_);
    return *this;
  }
  ~reply_to() {
    if (table_ == of_ask) {
      detail::drop_reference(block());
    }
  }

  /// Sends the reply. It becomes a dead letter if the ask already has a reply, if the asker has
  /// given up, or if the mailbox of the receiving actor is full.
  ///
  /// The replies of an event-sourced actor to a command are sent after the events of the command
  /// have become durable.
  void tell(Reply reply) const {
    if (table_ == of_ask) {
      table_ = spent;
      detail::ask_state* const asker = block();
      to_ = asker->home;
      give(asker, std::move(reply));
    } else if (table_ == spent) {
      detail::refuse_reply(static_cast<detail::worker_inbox*>(to_),
                           detail::reply_operations_of<Reply>);
    } else if (table_ != nobody) {
      const detail::actor_handle to{static_cast<detail::cell*>(to_), generation_, table_};
      detail::post_reply(to.actor, to.generation,
                         detail::ref_access::seal<Reply>(to, std::move(reply)));
    }
  }
  /// Sends a value that converts to a number. It must not narrow, as in `ref.tell<Deposit>(100)`.
  template <class Value>
    requires(std::is_arithmetic_v<Reply> && std::is_convertible_v<Value, Reply> &&
             !std::is_same_v<std::remove_cvref_t<Value>, Reply>)
  void tell(Value&& value) const {
    using number = detail::field_number<reply_to, Value>;
    if constexpr (detail::is_number<Value> && std::is_convertible_v<number, Reply>) {
      tell(static_cast<Reply>(number{value}));
    } else if constexpr (!detail::is_number<Value> && requires { Reply{std::declval<Value>()}; }) {
      tell(Reply{std::forward<Value>(value)});
    } else {
      value_may_not_fit_the_reply<Reply, std::remove_cvref_t<Value>>::see();
    }
  }

  /// Sends the value of a result, or fails the ask with its error. So an actor can pass on the
  /// outcome of its own ask.
  template <detail::is_result_of<Reply> Result>
  void tell(Result&& outcome) const {
    outcome ? tell(*std::forward<Result>(outcome)) : fail(outcome.exception());
  }

  /// Fails the ask with this code and text, in place of a reply. casty does not retry the request.
  /// An actor that gets the replies as messages cannot get a failure, so for such a receiver the
  /// failure becomes a dead letter, and is logged.
  ///
  /// @throws  `casty::error` with bad_argument if the code is `errc{}`.
  void fail(errc code, std::string_view text = {}) const { fail(error(code, text)); }
  void fail(const error& failure) const {
    detail::check_failure(failure);
    if (table_ == of_ask) {
      table_ = spent;
      detail::ask_state* const asker = block();
      to_ = asker->home;
      detail::give_failure(asker, failure);
    } else if (table_ == spent) {
      detail::refuse_reply(static_cast<detail::worker_inbox*>(to_),
                           detail::reply_operations_of<Reply>);
    } else if (table_ != nobody) {
      detail::refuse_failure(static_cast<detail::cell*>(to_), generation_,
                             detail::reply_operations_of<Reply>, failure);
    }
  }

  /// True if the caller has waited for half of its timeout, or has timed out. An overloaded actor
  /// can leave such a request out. Always false for a future that nobody awaits, for a discarded
  /// ask, and if the reply goes to an actor. Another node reports it within about 0.3 s.
  /// If the asking actor stops or restarts while it waits, its ask keeps the deadline.
  [[nodiscard]] bool is_late() const noexcept {
    return table_ == of_ask && detail::is_late(block());
  }

 private:
  friend detail::reply_access;

  // Special values of `table_`. The numbers of real tables are small.
  static constexpr std::uint32_t of_ask = UINT32_MAX;
  static constexpr std::uint32_t nobody = UINT32_MAX - 1;
  static constexpr std::uint32_t spent = UINT32_MAX - 2;

  reply_to(void* to, std::uint32_t generation, std::uint32_t table) noexcept
      : to_(to), generation_(generation), table_(table) {}

  [[nodiscard]] detail::ask_state* block() const noexcept {
    return static_cast<detail::ask_state*>(to_);
  }

  static void give(detail::ask_state* to, Reply&& reply) {
    if (!detail::begin_reply(to, detail::reply_operations_of<Reply>)) {
      return;
    }
    void* storage = &detail::stored_reply<Reply>(to);
    if constexpr (std::is_nothrow_move_constructible_v<Reply>) {
      ::new (storage) Reply(std::move(reply));
    } else {
      try {
        ::new (storage) Reply(std::move(reply));
      } catch (...) {
        detail::finish_reply(to, errc::no_reply);
        throw;
      }
    }
    detail::finish_reply(to, errc{});
  }

  mutable void* to_;  // an actor, the state of an ask, or after the reply the `home` of the ask
  std::uint32_t generation_;
  mutable std::uint32_t table_;
};

// One error, and none for the uses of the field.
template <class Reply>
  requires std::is_void_v<Reply>
class reply_to<Reply> {
  static_assert(!std::is_void_v<Reply>,
                "casty::reply_to: a reply needs a type; use casty::done, or an empty struct");

 public:
  reply_to(ignored_t) noexcept;
  void tell(auto&&...) const;
};

namespace detail {

struct reply_access {
  template <class Reply>
  [[nodiscard]] static reply_to<Reply> make(ask_state* ask) noexcept {
    return reply_to<Reply>(ask, 0, reply_to<Reply>::of_ask);
  }
  // Fails the ask. Does nothing if the reply does not go to an ask.
  template <class Reply>
  static void fail(const reply_to<Reply>& asker, errc error) noexcept {
    if (asker.table_ == reply_to<Reply>::of_ask) {
      asker.table_ = reply_to<Reply>::spent;
      ask_state* const block = asker.block();
      asker.to_ = block->home;
      if (begin_reply(block, reply_operations_of<Reply>)) {
        finish_reply(block, error);
      }
    }
  }
  // The actor that receives the replies; null for an ask and for `ignored`.
  template <class Reply>
  [[nodiscard]] static actor_handle actor_of(const reply_to<Reply>& to) noexcept {
    return to.table_ < reply_to<Reply>::spent
               ? actor_handle{static_cast<cell*>(to.to_), to.generation_, to.table_}
               : actor_handle{};
  }
  // The ask that waits for the reply. Null if the reply goes elsewhere, or was given.
  template <class Reply>
  [[nodiscard]] static ask_state* ask_of(const reply_to<Reply>& to) noexcept {
    return to.table_ == reply_to<Reply>::of_ask ? to.block() : nullptr;
  }
  template <class Reply>
  [[nodiscard]] static bool is_ignored(const reply_to<Reply>& to) noexcept {
    return to.table_ == reply_to<Reply>::nobody;
  }
};

}  // namespace detail

}  // namespace casty
