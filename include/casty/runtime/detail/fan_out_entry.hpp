/// @file
/// The part of `ask_all` and `ask_any` that each program compiles. The rest needs `<vector>`, and
/// is in `casty/runtime/ask_many.hpp`.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <type_traits>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/runtime/ask.hpp"

namespace casty {

// diagnostic
/// Diagnostic for an `ask_all` or `ask_any` without its header.
template <class Message>
struct ask_many_is_not_included : detail::diagnostic {
  static_assert(detail::is_free_of<ask_many_is_not_included>,
                "casty::ask_all: ask_all and ask_any are defined in a header of their own; "
                "include casty/runtime/ask_many.hpp");
};

namespace detail {

enum class gather : std::uint8_t { all, any };

// The type of a braced list that is empty, or whose refs have different protocols.
template <class Message>
using narrowed_refs = std::initializer_list<actor_ref<Message>>;

// ask_many.hpp specializes it for all arguments.
template <template <class> class Ask, class Message, gather Kind, class = void>
struct ask_many : ask_many_is_not_included<Message> {
  using ask_type = refused<Ask, std::conditional_t<Kind == gather::any, Message, no_reply_type>>;

  template <class... Arguments>
  static ask_type send(Arguments&&... /*arguments*/) {
    return ask_access::make<ask_type>(nullptr);
  }
};

}  // namespace detail

}  // namespace casty
