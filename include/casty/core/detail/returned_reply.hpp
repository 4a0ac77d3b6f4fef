/// @file
/// Handlers that return nothing or their reply: which results qualify, and how the reply is sent.
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/outcome.hpp"
#include "casty/core/request.hpp"
#include "casty/core/task.hpp"

namespace casty::detail {

// The name finds the field in any class, also behind a base, an array or a constructor.
template <class Message>
concept names_reply_to = is_reply_to<std::remove_cv_t<decltype(Message::reply_to)>>;

// True for a `reply_to`, also within a `std::optional` or a container.
template <class Field>
inline constexpr bool carries_reply_to = is_reply_to<Field>;
template <template <class...> class Holder, class Reply, class... More>
inline constexpr bool carries_reply_to<Holder<reply_to<Reply>, More...>> = true;

template <class Message>
struct reply_search;

// Wider than `request`, because a reply can also be forgotten for a message that `ask` refuses.
template <class Message>
concept expects_reply = !__is_trivially_copyable(Message) && reply_search<Message>::finds();

// The probe for a field, unless only a value of the field's own type initializes it.
template <class Message, unsigned Position, class Probe,
          class Own = meta::detail::initializer_at<Message, Position>>
using probe_at = std::conditional_t<std::is_same_v<Own, meta::any_value>, Probe, Own>;

template <class Field, class Message>
concept is_asking_base =
    __is_base_of(Field, Message) && (__is_same(Field, Message) || expects_reply<Field>);

// As an initializer, it fits each field and base class of `Message` that has no `reply_to`.
template <class Message>
struct reply_search {
  template <class Field>
    requires(!carries_reply_to<Field> && !is_asking_base<Field, Message>)
  operator Field() const&& noexcept {
    __builtin_unreachable();
  }

  template <unsigned... Positions>
  static consteval bool is_refused(std::integer_sequence<unsigned, Positions...> /*fields*/) {
    return !meta::detail::fits_into<Message, probe_at<Message, Positions, reply_search>...> ||
           reply_owner<Message>::place.count > 0;
  }

  static consteval bool finds() {
    if constexpr (names_reply_to<Message> || carries_reply_to<Message> ||
                  requires(Message& message) {
                    requires is_reply_to<std::remove_cvref_t<decltype(message.reply_to())>>;
                  }) {
      return true;
    } else if constexpr (!std::is_aggregate_v<Message>) {
      return false;
    } else if constexpr (has_uncountable_fields<Message>) {
      // Behind a large array, the only sign of a `reply_to` is that it has no default.
      return sizeof(Message) > meta::initializers_max && !__is_constructible(Message);
    } else {
      return is_refused(std::make_integer_sequence<unsigned, meta::initializer_count<Message>>{});
    }
  }
};

template <class Reply>
std::type_identity<Reply> reply_type_in(const reply_to<Reply>&);

// Has no `type` unless the message has exactly one `reply_to`.
template <class Message>
struct expected_reply {};
template <class Message>
  requires(names_reply_to<Message> && reply_in<Message>.count <= 1)
struct expected_reply<Message>
    : decltype(detail::reply_type_in(std::declval<Message>().reply_to)){};
template <class Message>
  requires(!names_reply_to<Message> && request<Message>)
struct expected_reply<Message> : std::type_identity<reply_of<Message>> {};

// A number must not convert, because that could narrow it.
template <class Value, class Reply>
concept converts_to_reply =
    (std::is_same_v<std::remove_cvref_t<Value>, Reply> || std::is_class_v<Reply>) &&
    std::is_convertible_v<Value, Reply>;

template <class Result>
struct final_result : std::type_identity<Result> {};
template <class Value>
struct final_result<task<Value>> : std::type_identity<Value> {};

template <class Result>
concept is_nothing = __is_same(Result, void) || __is_same(Result, task<void>);

// True for a number whose reply holds another type of number, as `std::optional<int>` does.
template <class Value, class Reply>
concept converts_within = std::is_arithmetic_v<std::remove_cvref_t<Value>> &&
                          std::is_arithmetic_v<typename Reply::value_type> &&
                          !std::is_same_v<std::remove_cvref_t<Value>, typename Reply::value_type>;

template <class Value, class Reply>
concept stands_for_reply = (converts_to_reply<Value, Reply> && !converts_within<Value, Reply>) ||
                           is_result_of<Value, Reply>;

template <class Result, class Message>
concept is_reply_for =
    !__is_trivially_copyable(Message) &&
    stands_for_reply<typename final_result<Result>::type, typename expected_reply<Message>::type>;

// A `reply_to` with another name takes a structured binding. `meta::field_at` can bind more fields,
// but its headers are too expensive for every actor.
inline constexpr unsigned bound_fields_max = 12;

// Initializes every field of `Message`, but no base class, and no union, which may be anonymous.
template <class Message>
struct field_value {
  template <class Field>
    requires(!__is_base_of(Field, Message) && !__is_union(Field))
  operator Field() const&& noexcept {
    __builtin_unreachable();
  }
};

template <class Message, unsigned... Positions>
consteval bool can_bind(std::integer_sequence<unsigned, Positions...> /*initializers*/) {
  // The binding of a tuple-like type need not give its fields. Parentheses do not spread their
  // values over a built-in array, a base class or a union.
  constexpr bool is_tuple_like = requires { std::tuple_size<Message>::value; };
  return sizeof...(Positions) <= bound_fields_max && !is_tuple_like &&
         reply_in<Message>.count != 0 &&
         __is_constructible(Message, probe_at<Message, Positions, field_value<Message>>...);
}

template <class Message>
concept shows_reply_to =
    names_reply_to<Message> ||
    detail::can_bind<Message>(
        std::make_integer_sequence<unsigned, meta::initializer_count<Message>>{});

// True for the results that stand for `behaviors::same`.
template <class Result, class Message>
concept implies_same = (is_nothing<Result> && !expects_reply<Message>) ||
                       (is_reply_for<Result, Message> && shows_reply_to<Message>);

template <class First, class... Rest>
[[gnu::always_inline]] inline const auto* reply_among(const First& first,
                                                      const Rest&... rest) noexcept {
  if constexpr (is_reply_to<First>) {
    return __builtin_addressof(first);
  } else {
    return detail::reply_among(rest...);
  }
}

template <class Message>
[[gnu::always_inline]] inline const auto* reply_to_in(const Message& message) noexcept {
#define CASTY_BIND(COUNT, ...)                                      \
  else if constexpr (meta::initializer_count<Message> == (COUNT)) { \
    const auto& [__VA_ARGS__] = message;                            \
    return detail::reply_among(__VA_ARGS__);                        \
  }
  if constexpr (names_reply_to<Message>) {
    return __builtin_addressof(message.reply_to);
  }
  CASTY_BIND(1, f1_)
  CASTY_BIND(2, f1_, f2_)
  CASTY_BIND(3, f1_, f2_, f3_)
  CASTY_BIND(4, f1_, f2_, f3_, f4_)
  CASTY_BIND(5, f1_, f2_, f3_, f4_, f5_)
  CASTY_BIND(6, f1_, f2_, f3_, f4_, f5_, f6_)
  CASTY_BIND(7, f1_, f2_, f3_, f4_, f5_, f6_, f7_)
  CASTY_BIND(8, f1_, f2_, f3_, f4_, f5_, f6_, f7_, f8_)
  CASTY_BIND(9, f1_, f2_, f3_, f4_, f5_, f6_, f7_, f8_, f9_)
  CASTY_BIND(10, f1_, f2_, f3_, f4_, f5_, f6_, f7_, f8_, f9_, f10_)
  CASTY_BIND(11, f1_, f2_, f3_, f4_, f5_, f6_, f7_, f8_, f9_, f10_, f11_)
  CASTY_BIND(12, f1_, f2_, f3_, f4_, f5_, f6_, f7_, f8_, f9_, f10_, f11_, f12_)
#undef CASTY_BIND
}

// Calls a handler with the arguments that its shape, `Form`, asks for.
template <class Form, class Handler, class Context, class State, class Message>
[[gnu::always_inline]] inline decltype(auto) call_as(const Handler& handler, Context& ctx,
                                                     State& state, Message& message) {
  using parameter = typename Form::parameter;
  if constexpr (std::is_void_v<parameter> && Form::takes_context) {  // `behaviors::otherwise`
    return handler.handler(ctx);
  } else if constexpr (std::is_void_v<parameter>) {
    return handler.handler();
  } else if constexpr (Form::takes_context && Form::takes_state) {
    return handler(static_cast<typename Form::first>(ctx), state,
                   static_cast<parameter&&>(message));
  } else if constexpr (Form::takes_context) {
    return handler(static_cast<typename Form::first>(ctx), static_cast<parameter&&>(message));
  } else if constexpr (Form::takes_state) {
    return handler(state, static_cast<parameter&&>(message));
  } else {
    return handler(static_cast<parameter&&>(message));
  }
}

// g++ 12 warns about the frame of a coroutine that holds a type of an unnamed namespace.
#pragma GCC diagnostic push
#if !defined(__clang__)
#pragma GCC diagnostic ignored "-Wsubobject-linkage"
#endif
template <class Next, class Value>
task<Next> same_after(task<Value> started) {
  co_await started;
  co_return outcome::same;
}

template <class Next, class Asker, class Value>
task<Next> reply_after(task<Value> started, Asker asker) {
  Value reply = co_await started;
  asker.tell(std::move(reply));
  co_return outcome::same;
}
#pragma GCC diagnostic pop

// Calls a handler whose result `implies_same`, and sends its reply. Returns `same`, which is in a
// `task<Next>` if the handler is a coroutine. The message must outlive that task.
template <class Form, class Next, class Handler, class Context, class State, class Message>
[[gnu::always_inline]] inline auto call_and_reply(const Handler& handler, Context& ctx,
                                                  State& state, Message& message) {
  using returned = typename Form::result;
  if constexpr (std::is_void_v<returned>) {
    detail::call_as<Form>(handler, ctx, state, message);
    return outcome::same;
  } else if constexpr (is_nothing<returned>) {
    return detail::same_after<Next>(detail::call_as<Form>(handler, ctx, state, message));
  } else {
    // The field is copied only if the handler can move it out of the message.
    using field = reply_to<typename expected_reply<Message>::type>;
    using kept = std::conditional_t<std::is_lvalue_reference_v<typename Form::parameter>,
                                    const field&, field>;
    if constexpr (is_task<returned>) {
      kept asker = *detail::reply_to_in(message);
      return detail::reply_after<Next, kept>(detail::call_as<Form>(handler, ctx, state, message),
                                             static_cast<kept&&>(asker));
    } else {
      const kept asker = *detail::reply_to_in(message);
      asker.tell(detail::call_as<Form>(handler, ctx, state, message));
      return outcome::same;
    }
  }
}

}  // namespace casty::detail
