/// @file
/// Resumes the coroutine that awaits an ask, after its reply or its timeout.
#pragma once

#include <coroutine>

#include "casty/core/detail/ask_state.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

[[gnu::always_inline]] inline void schedule_resume(worker& worker, cell* actor,
                                                   std::coroutine_handle<> handle) noexcept {
  actor->rare->resume.push(handle);
  actor->flags |= resumable;
  worker.schedule(actor);
}

[[nodiscard]] inline bool is_asker_alive(const ask_state* block) noexcept {
  return load(block->head.actor->generation) == block->head.generation;
}

}  // namespace casty::detail
