// The pipes of an actor: each turns a reply, or the failure of its ask, into a message.
#include "casty/runtime/ask.hpp"
#include "runtime/messaging/abandonment.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/traced_messages.hpp"

namespace casty::detail {

namespace {

void destroy_pipe(pipe* mapper) noexcept {
  *mapper->link = mapper->next;
  if (mapper->next != nullptr) {
    mapper->next->link = mapper->link;
  }
  mapper->destroy(mapper);
}

// A result that is in the mailbox stays there, but produces no message.
void end_pipe(pipe* mapper, void (*end_open_ask)(ask_state*) noexcept) noexcept {
  if (mapper->holder->kind == envelope_kind::system) {
    auto& end = payload_of<piped_end>(mapper->holder);
    end.mapper = nullptr;
    abandon_piped_future(end.block);
  } else {
    ask_state* block = ask_of(mapper->holder);
    block->waiting = nullptr;
    if (block->phase == ask_phase::piped) {
      end_open_ask(block);
    }
  }
  destroy_pipe(mapper);
}

// The messages that a mapper sends belong to the trace of its pipe, like the one that it returns.
[[gnu::noinline]] envelope* map_in_trace(cell* actor, pipe* mapper, ask_state* block,
                                         const ask_failure& failure) {
  const auto& piped = actor->rare->traces->piped;
  const auto found = piped.find(mapper);
  const trace_switch traced(found == piped.end() ? trace_context() : found->second);
  try {
    envelope* const made = mapper->make(mapper, handle_of(actor), block, failure);
    attach_trace_of_pipe(actor, mapper, made);
    return made;
  } catch (...) {
    attach_trace_of_pipe(actor, mapper, nullptr);
    throw;
  }
}

}  // namespace

void link_pipe(cell* actor, pipe* mapper, envelope* holder) {
  pipe*& first = rare_data_of(actor).piped;
  if (actor->rare->states != nullptr) [[unlikely]] {
    mapper->stamp = stamp_new_work(actor, work_kind::pipe) & stamp_mask;
  }
  mapper->holder = holder;
  mapper->next = first;
  mapper->link = &first;
  if (first != nullptr) {
    first->link = &mapper->next;
  }
  first = mapper;
  if (current_trace.is_active()) [[unlikely]] {
    keep_trace_of_pipe(actor, mapper);
  }
}

void abandon_piped(cell* actor) noexcept {
  if (actor->rare->traces != nullptr) {
    actor->rare->traces->piped.clear();
  }
  while (pipe* mapper = actor->rare->piped) {
    end_pipe(mapper, &orphan_ask);
  }
}

void discard_pipe(cell* actor, pipe* mapper) noexcept {
  if (actor->rare->traces != nullptr) {
    attach_trace_of_pipe(actor, mapper, nullptr);
  }
  end_pipe(mapper, &release_asker);
}

// The list begins with the newest pipe. The destructor of a mapper may change it.
bool discard_pipes(cell* actor, const ending_work& ending) noexcept {
  const work_stamp oldest = ending.includes(0) ? 0 : ending.first_of_states;
  bool has_discarded = false;
  for (pipe* mapper = actor->rare->piped; mapper != nullptr && mapper->stamp >= oldest;) {
    if (ending.includes(mapper->stamp)) {
      discard_pipe(actor, mapper);
      has_discarded = true;
      mapper = actor->rare->piped;
    } else {
      mapper = mapper->next;
    }
  }
  return has_discarded;
}

void drop_piped_reply(ask_state* block) noexcept {
  if (block->waiting != nullptr) {
    destroy_pipe(static_cast<pipe*>(block->waiting));
  }
  destroy_reply(block);
  release_holder(block);
}

envelope* unwrap_piped_reply(cell* actor, envelope* message) {
  const actor_handle self = handle_of(actor);
  envelope* made = nullptr;
  const auto map = [&](pipe* mapper, ask_state* block, const ask_failure& failure) {
    work_origin& origin = worker::current()->origin;
    origin.has_key = false;  // unless the pipe has one
    envelope* const mapped = actor->rare->traces != nullptr
                                 ? map_in_trace(actor, mapper, block, failure)
                                 : mapper->make(mapper, self, block, failure);
    if (mapped != nullptr) {
      origin.set(work_kind::pipe, mapper->stamp, mapped);
    }
    return mapped;
  };
  if (message->kind == envelope_kind::reply) {
    ask_state* block = ask_of(message);
    if (auto* mapper = static_cast<pipe*>(block->waiting)) {
      const bool has_failed = block->failure != errc{};
      made = map(mapper, block, has_failed ? failure_of(block, block->failure) : ask_failure{});
    }
    drop_piped_reply(block);
  } else {
    const auto& end = payload_of<piped_end>(message);
    if (end.mapper != nullptr) {
      made = map(end.mapper, end.block, end.failure);
    }
    discard(message);
  }
  return made;
}

piped_end::~piped_end() {
  if (mapper != nullptr) {
    destroy_pipe(mapper);
  }
  if (block != nullptr) {
    release_future(block);
  }
}

}  // namespace casty::detail
