/// @file
/// Detects urgent messages: types with `static constexpr bool casty_urgent = true;`.
#pragma once

#include <type_traits>

#include "casty/core/detail/diagnostic.hpp"

namespace casty::detail {

// diagnostic
template <class Message>
struct urgent_mark_is_not_a_constant : diagnostic {
  static_assert(is_free_of<urgent_mark_is_not_a_constant>,
                "casty::casty_urgent: the member is not a static constant of type bool, so the "
                "message is not urgent; write static constexpr bool casty_urgent = true;");
};

// diagnostic
template <class Protocol>
struct urgent_mark_on_protocol : diagnostic {
  static_assert(is_free_of<urgent_mark_on_protocol>,
                "casty::casty_urgent: a protocol cannot be urgent; move the mark to its messages");
};

template <class Type>
concept has_urgent_mark = requires { &Type::casty_urgent; } || requires { Type::casty_urgent; };

template <class Message>
consteval bool read_urgent_mark() {
  if constexpr (requires {
                  requires std::is_same_v<decltype(&Message::casty_urgent), const bool*>;
                  typename std::bool_constant<Message::casty_urgent>;
                }) {
    return Message::casty_urgent;
  } else {
    (void)sizeof(urgent_mark_is_not_a_constant<Message>);
    return false;
  }
}

// A concept, so that a message without the mark instantiates nothing.
template <class Message>
concept marked_urgent = has_urgent_mark<Message> && detail::read_urgent_mark<Message>();

}  // namespace casty::detail
