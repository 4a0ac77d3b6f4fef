#include "runtime/scheduler/suspended_handlers.hpp"

#include <string>
#include <utility>
#include <vector>

#include "runtime/messaging/ask.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/mailbox_front.hpp"

namespace casty::detail {

namespace {

// Calls `use` with each ask that a handler of this worker awaits. Asks without a timeout, and asks
// of actors that have moved to another worker, are left out.
template <class Use>
void visit_awaited(worker& worker, const Use& use) {
  worker.ask_timeouts.visit([&](timer_node& timer) {
    const ask_state* block = ask_of(&timer);
    if (!block->of_thread && load(block->head.actor->owner) == worker.inbox &&
        load(block->head.actor->generation) == block->head.generation &&
        block->phase == ask_phase::awaited) {
      use(block);
    }
  });
}

}  // namespace

std::uint64_t messages_of_sleepers(worker& worker, duration deadline) noexcept {
  std::uint64_t messages = 0;
  if (deadline != duration::max()) {
    visit_awaited(worker, [&](const ask_state* block) {
      const cell* actor = block->head.actor;
      if (is_sleep(block) && block->timer.due > deadline.count() &&
          actor->rare->unstashed.empty()) {
        messages += mailbox_size(*actor) + (actor->rare->waiting.message == nullptr ? 0 : 1);
      }
    });
  }
  return messages;
}

// The texts are collected first: a hook of the log may ask, too.
void log_suspended(worker& worker, cell* /*actor*/, worker_call& /*call*/) noexcept {
  constexpr std::size_t named_max = 10;
  std::vector<std::pair<any_ref, std::string>> named;
  std::size_t count = 0;
  visit_awaited(worker, [&](const ask_state* block) {
    if (++count <= named_max) {
      named.emplace_back(handle_of(block->head.actor), text_of_awaited(block));
    }
  });
  for (const auto& [actor, awaited] : named) {
    worker.system.log.write(log_level::warning, "the system waits for a suspended handler",
                            {{"awaits", awaited}}, actor.path());
  }
  if (count > named_max) {
    worker.system.log.write(log_level::warning, "the system waits for more handlers",
                            {{"handlers", count - named_max}});
  }
}

}  // namespace casty::detail
