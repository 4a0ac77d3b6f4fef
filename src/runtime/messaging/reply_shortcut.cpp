#include "runtime/messaging/reply_shortcut.hpp"

#include <new>

#include "runtime/messaging/ask.hpp"

namespace casty::detail {

ask_state* open_ask_with_shortcut(cell* asker, const reply_operations& operations, pipe* mapper,
                                  reply_shortcut* shortcut) {
  auto* const block = ::new (allocate_block(operations.bytes))
      ask_state{.head = {nullptr, asker, load(asker->generation), pack_timeout(duration::max()),
                         envelope_kind::reply, 0, &operations},
                .ref_count = 1,
                .holders = 2 | holder_bits::shortcut,
                .asked_generation = 0,
                .has_replier = 0,
                .failure = {},
                .phase = ask_phase::piped,
                .has_timeout = false,
                .of_thread = false,
                .timer = {nullptr, reinterpret_cast<timer_node*>(shortcut), INT64_MAX},
                .home = load(asker->owner),
                .waiting = mapper,
                .receiver = nullptr};
  link_pipe(asker, mapper, &block->head);
  return block;
}

void forget_taken(ask_state* block) noexcept {
  if (block->waiting != nullptr) {  // otherwise the asker has stopped
    discard_pipe(block->head.actor, static_cast<pipe*>(block->waiting));
  }
  release_holder(block);
}

}  // namespace casty::detail
