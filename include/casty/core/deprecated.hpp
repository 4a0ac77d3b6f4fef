/// @file
/// Deprecated names and conversions of the core. See docs/updating-casty.md.
#pragma once

#include "casty/core/detail/warning.hpp"

// g++ 12 would also warn about code that only initializes a struct which contains the field.
#if defined(__clang__)
#define CASTY_DEPRECATED_FIELD(text) [[deprecated(text)]]
#else
#define CASTY_DEPRECATED_FIELD(text)
#endif

namespace casty {

class pending_send;

namespace detail {

template <class Message>
struct reply_or_none;

// True for a reply with a deprecated copy of a field. `join_names(reply)` makes both equal.
template <class Reply>
inline constexpr bool has_old_names = false;

template <class Message, class Number>
struct narrow_number_for_field {
  template <class...>
  [[deprecated("the number may not fit the field of the message; convert it explicitly")]]
  static constexpr void warning() {}
};

template <class Reply, class Value>
struct narrow_value_for_reply {
  template <class...>
  [[deprecated("the value may not fit the reply; convert it explicitly")]]
  static constexpr void warning() {}
};

template <class Message, class State>
struct pass_copy_of_state {
  template <class...>
  [[deprecated("the handler can change only a copy of the state; take it by reference")]]
  static constexpr void warning() {}
};

template <class... Listed>
struct list_protocol_as_message {
  template <class...>
  [[deprecated("a protocol within protocol<> counts as one message; use casty::joined")]]
  static constexpr void warning() {}
};

template <class Message, unsigned Position>
struct leave_out_field {
  template <class...>
  [[deprecated("a field of the message is left out, and has no default; pass its value")]]
  static constexpr void warning() {}
};

}  // namespace detail

// Diagnostics that are warnings today.
template <class Message, class Number>
struct number_may_not_fit_the_field_of;
template <class Reply, class Value>
struct value_may_not_fit_the_reply;
template <class Message, class State>
struct handler_changes_only_a_copy_of_the_state;

// Warnings that casty does not give any more. A program may have specialized them to silence them.
template <class Protocol>
struct protocol_stays_local {
  template <class...>
  static constexpr void warning() {}
};
template <class Request>
struct inherited_reply_is_not_returned {
  template <class...>
  static constexpr void warning() {}
};

using sending [[deprecated("use casty::pending_send")]] = pending_send;

template <class Message>
using answer_of [[deprecated("use casty::reply_of")]] =
    typename detail::reply_or_none<Message>::type;

}  // namespace casty
