/// @file
/// The functions behind `ctx.stash` and `ctx.unstash`.
#pragma once

#include <cstddef>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/core/detail/envelope.hpp"
#include "casty/meta/copyable.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a `ctx.stash` that would copy a move-only message.
template <class Message>
struct stash_cannot_copy : detail::diagnostic {
  static_assert(detail::is_free_of<stash_cannot_copy>,
                "casty::stash: the message cannot be copied; take it by value in the handler, and "
                "call ctx.stash(std::move(message))");
};

namespace detail {

// `Given` is deduced for a forwarding reference, so it equals `Message` if that is moved.
template <class Given, class Message>
concept can_be_stashed =
    __is_same(Given, Message) || meta::is_copyable<Message> ||
    (__is_constructible(Message, Given) && !__is_constructible(Message, const Message&));

void stash(cell* actor, envelope* message);
void unstash(cell* actor, std::size_t count) noexcept;
void unstash_all(cell* actor) noexcept;
[[nodiscard]] std::size_t stash_size(const cell* actor) noexcept;
/// Puts all stashed and unstashed messages back into the mailbox, for the next incarnation.
void unstash_for_restart(cell* actor) noexcept;
// If the failed or dropped message was released by `unstash`, releases the next one in its place:
// the handler has not come to the step that would have done so.
void unstash_for_resume(cell* actor) noexcept;

}  // namespace detail

}  // namespace casty
