#include "runtime/messaging/stashed_results.hpp"

#include <memory>
#include <utility>

#include "runtime/messaging/traced_messages.hpp"
#include "runtime/state/mailbox_front.hpp"

namespace casty::detail {

namespace {

[[nodiscard]] bool is_dropped_result(envelope* entry) noexcept {
  return entry->kind == envelope_kind::system &&
         entry->tag == tag_of(system_message::stashed_result) &&
         payload_of<stashed_result>(entry).message == nullptr;
}

// `ctx.stashed()` must not count them.
void remove_dropped_results(cell* actor) noexcept {
  rare_data& rare = *actor->rare;
  const auto removes = [&rare](envelope* entry) {
    if (!is_dropped_result(entry)) {
      return false;
    }
    worker& current = *worker::current();
    --rare.stash_size;
    --current.stashed;
    current.count_own_message();
    discard(entry);
    return true;
  };
  for (envelope_queue entries = std::exchange(rare.stash, {}); !entries.empty();) {
    if (envelope* const entry = entries.pop(); !removes(entry)) {
      rare.stash.push(entry);
    }
  }
  if (rare.front != nullptr) {
    std::erase_if(rare.front->restashed, [&](const auto& each) { return removes(each.second); });
  }
}

}  // namespace

work_origin* current_origin(const cell* actor) noexcept {
  worker& current = *worker::current();
  work_origin* found = current.running == actor ? &current.origin : nullptr;
  if ((actor->flags & waiting) != 0) {
    found = actor->rare->results == nullptr ? nullptr : &actor->rare->results->of_suspended;
  }
  return found == nullptr || found->kind == work_kind::none ? nullptr : found;
}

stashed_result::~stashed_result() {
  if (message != nullptr) {
    unlink();
    drop_unsent(message, dead_letter_reason::stopped);
  }
}

stashed_results& results_of(cell* actor) {
  rare_data& rare = rare_data_of(actor);
  if (rare.results == nullptr) {
    rare.results = std::make_unique<stashed_results>();
    rare.tracks_handlers = true;
  }
  return *rare.results;
}

// By name, because each shared object may have its own operations of a type.
envelope* with_current_origin(cell* actor, envelope* message) {
  work_origin* const origin = current_origin(actor);
  if (origin == nullptr || origin->stashed != nullptr ||
      origin->type->name != message->operations->name) {
    return message;
  }
  stashed_results& results = results_of(actor);
  envelope* const entry = make_system_message<stashed_result>(system_message::stashed_result,
                                                              handle_of(actor), *origin, message);
  auto& result = payload_of<stashed_result>(entry);
  result.origin.stamp = renew_stamp(actor, origin->kind, origin->stamp);
  results.waiting.push_back(result);
  origin->stashed = &result;
  return entry;
}

envelope* unwrap_stashed_result(worker& worker, envelope* entry) noexcept {
  auto& result = payload_of<stashed_result>(entry);
  envelope* const message = std::exchange(result.message, nullptr);
  if (message != nullptr) {
    worker.origin = std::move(result.origin);
  }
  discard(entry);
  return message;
}

bool drop_stashed_results(cell* actor, const origin_test& matches) noexcept {
  if (!has_stashed_results(actor)) {
    return false;
  }
  const work_origin* const current = current_origin(actor);
  envelope_queue dropped;
  actor->rare->results->waiting.remove_and_dispose_if(
      [&](const stashed_result& each) {
        return (current == nullptr || current->stashed != &each) && matches(each.origin);
      },
      [&dropped](stashed_result* each) { dropped.push(std::exchange(each->message, nullptr)); });
  if (dropped.empty()) {
    return false;
  }
  remove_dropped_results(actor);
  while (!dropped.empty()) {  // last, because destructors may use the context
    envelope* const message = dropped.pop();
    if ((message->flags & traced_flag) != 0) {
      (void)detach_trace(message);
    }
    discard(message);
  }
  return true;
}

bool drop_stashed_results(cell* actor, work_kind kind, std::string_view key) noexcept {
  return has_stashed_results(actor) && drop_stashed_results(actor, [&](const work_origin& each) {
           return each.kind == kind && each.has_key && each.key == key;
         });
}

}  // namespace casty::detail
