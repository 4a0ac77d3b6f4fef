/// @file
/// The typed part of `pipe_to_self`, which maps the result of an ask to a message.
#pragma once

#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/runtime/ask.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a `pipe_to_self` whose mapper cannot be called with the result.
template <class Reply>
struct mapper_must_take_a_result_of : detail::diagnostic {
  static_assert(detail::is_free_of<mapper_must_take_a_result_of>,
                "casty::pipe_to_self: the mapper cannot be called with the result of the ask; give "
                "it one parameter of type casty::result<Reply>");
};

// diagnostic
/// Diagnostic for a `pipe_to_self` whose mapper returns a type that the actor does not accept.
template <class Protocol, class Given>
struct mapper_must_give_a_message_of : detail::diagnostic {
  static_assert(detail::is_free_of<mapper_must_give_a_message_of>,
                "casty::pipe_to_self: the mapper returns a type that the actor does not accept; "
                "return a message of the protocol, or add the type to the protocol");
};

namespace detail {

template <class Reply>
std::type_identity<Reply> reply_in_ask(const pending<Reply>&);
template <class Reply>
std::type_identity<Reply> reply_in_ask(const future<Reply>&);
template <class Ask>
using reply_of_ask = typename decltype(detail::reply_in_ask(std::declval<Ask>()))::type;

// Pipes an ask or a future, in place of an earlier one with this key. Takes ownership of `mapper`,
// even if it throws.
void pipe_with_key(cell* actor, std::string_view key, ask_handle& asked, pipe* mapper);
bool cancel_pipe(cell* actor, std::string_view key) noexcept;

template <class Protocol, class Reply, class Mapper>
struct mapped_pipe : pipe {
  explicit mapped_pipe(Mapper map) : pipe{&make_message, &destroy_pipe}, mapper(std::move(map)) {
    is_urgent = marked_urgent<std::remove_cvref_t<std::invoke_result_t<Mapper&, result<Reply>>>>;
  }

  static envelope* make_message(pipe* self, const actor_handle& to, ask_state* block,
                                const ask_failure& failure) {
    using message = std::remove_cvref_t<std::invoke_result_t<Mapper&, result<Reply>>>;
    auto& mapper = static_cast<mapped_pipe*>(self)->mapper;
    if constexpr (std::is_void_v<message>) {
      mapper(detail::take_reply_value<Reply>(block, failure));
      return nullptr;
    } else {
      constexpr auto tag =
          static_cast<std::uint16_t>(meta::index_of<messages_of<Protocol>, message>);
      return detail::seal_with<message>(to, tag, [&](void* storage) {
        ::new (storage) message(mapper(detail::take_reply_value<Reply>(block, failure)));
      });
    }
  }
  static void destroy_pipe(pipe* self) noexcept {
    auto* mapped = static_cast<mapped_pipe*>(self);
    mapped->~mapped_pipe();
    detail::free_block(mapped, sizeof(mapped_pipe));
  }
  static pipe* create(Mapper mapper) {
    block_guard guard(allocate_block(sizeof(mapped_pipe)), sizeof(mapped_pipe));
    auto* made = ::new (guard.block) mapped_pipe(std::move(mapper));
    guard.block = nullptr;
    return made;
  }

  Mapper mapper;
};

template <class Protocol, class Reply, class Mapper>
[[nodiscard]] pipe* make_pipe(Mapper mapper) {
  if constexpr (std::is_same_v<Reply, no_reply_type>) {
    return nullptr;  // the ask has already given an error
  } else if constexpr (!std::is_invocable_v<Mapper&, result<Reply>>) {
    mapper_must_take_a_result_of<Reply>::see();
    return nullptr;
  } else {
    using made = std::remove_cvref_t<std::invoke_result_t<Mapper&, result<Reply>>>;
    if constexpr (std::is_void_v<made> || accepts<Protocol, made>) {
      return mapped_pipe<Protocol, Reply, Mapper>::create(std::move(mapper));
    } else {
      mapper_must_give_a_message_of<Protocol, made>::see();
      return nullptr;
    }
  }
}

}  // namespace detail

}  // namespace casty
