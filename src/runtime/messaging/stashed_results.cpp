#include "runtime/messaging/stashed_results.hpp"

#include <memory>
#include <utility>
#include <vector>

#include "runtime/messaging/traced_messages.hpp"
#include "runtime/state/mailbox_front.hpp"

namespace casty::detail {

namespace {

// Null for another entry.
[[nodiscard]] stashed_result* result_in(envelope* entry) noexcept {
  const bool is_result =
      entry->kind == envelope_kind::system && entry->tag == tag_of(system_message::stashed_result);
  return is_result ? &payload_of<stashed_result>(entry) : nullptr;
}

// Each call visits the whole stash, so it comes only when most entries are dropped ones.
void remove_dropped_results(cell* actor) noexcept {
  rare_data& rare = *actor->rare;
  const auto removes = [actor](envelope* entry) {
    const stashed_result* const result = result_in(entry);
    return result != nullptr && result->message == nullptr && !leave_stash(actor, entry);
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

bool drop_all(cell* actor, const std::vector<stashed_result*>& results) noexcept {
  rare_data& rare = *actor->rare;
  worker& worker = *worker::current();
  const work_origin* const current = current_origin(actor);
  envelope_queue dropped;
  for (stashed_result* const each : results) {
    if (current != nullptr && current->stashed == each) {
      continue;
    }
    each->of_source.unlink();
    each->of_stamp.unlink();
    dropped.push(std::exchange(each->message, nullptr));
    if (each->is_in_stash) {
      --rare.stash_size;
      --worker.stashed;
      worker.count_own_message();
      ++rare.results->dropped_in_stash;
    }
  }
  if (rare.results->dropped_in_stash > rare.stash_size) {
    remove_dropped_results(actor);
  }
  const bool has_dropped = !dropped.empty();
  while (!dropped.empty()) {  // last, because destructors may use the context
    envelope* const message = dropped.pop();
    if ((message->flags & traced_flag) != 0) {
      (void)detach_trace(message);
    }
    discard(message);
  }
  return has_dropped;
}

bool drop_results_of(cell* actor, const stashed_result::source& source) noexcept {
  if (!has_stashed_results(actor)) {
    return false;
  }
  std::vector<stashed_result*> results;
  for (auto [next, end] = actor->rare->results->by_source.equal_range(source); next != end;) {
    results.push_back(&*next++);
  }
  return drop_all(actor, results);
}

}  // namespace

stashed_result::source stashed_results::source_of::operator()(
    const stashed_result& result) const noexcept {
  const work_origin& origin = result.origin;
  if (origin.kind == work_kind::watch) {
    return {origin.kind, {}, origin.watched.actor, origin.watched.generation};
  }
  return origin.has_key ? type{origin.kind, origin.key, nullptr, 0}
                        : type{origin.kind, {}, nullptr, 1};
}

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
    of_source.unlink();
    of_stamp.unlink();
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
  results.by_source.insert(result);
  results.by_stamp.insert(result);
  origin->stashed = &result;
  return entry;
}

envelope* unwrap_stashed_result(worker& worker, envelope* entry) noexcept {
  auto& result = payload_of<stashed_result>(entry);
  envelope* const message = std::exchange(result.message, nullptr);
  if (message != nullptr) {
    result.of_source.unlink();
    result.of_stamp.unlink();
    worker.origin = std::move(result.origin);
  }
  discard(entry);
  return message;
}

bool leave_stash(cell* actor, envelope* entry) noexcept {
  stashed_result* const result = result_in(entry);
  if (result == nullptr) {
    return true;
  }
  result->is_in_stash = false;
  if (result->message != nullptr) {
    return true;
  }
  --actor->rare->results->dropped_in_stash;
  discard(entry);
  return false;
}

bool drop_stashed_results(cell* actor, work_kind kind, std::string_view key) noexcept {
  return drop_results_of(actor, {kind, key, nullptr, 0});
}

void drop_stashed_results(cell* actor, work_kind kind) noexcept {
  if (!has_stashed_results(actor)) {
    return;
  }
  auto& by_source = actor->rare->results->by_source;
  std::vector<stashed_result*> results;
  for (auto each = by_source.lower_bound({kind, {}, nullptr, 0});
       each != by_source.end() && each->origin.kind == kind; ++each) {
    results.push_back(&*each);
  }
  (void)drop_all(actor, results);
}

void drop_stashed_results(cell* actor, const actor_key& watched) noexcept {
  (void)drop_results_of(actor, {work_kind::watch, {}, watched.actor, watched.generation});
}

void drop_stashed_work(cell* actor, const ending_work& ending) noexcept {
  if (!has_stashed_results(actor)) {
    return;
  }
  auto& by_stamp = actor->rare->results->by_stamp;
  std::vector<stashed_result*> results;
  for (auto each = by_stamp.lower_bound(ending.oldest()); each != by_stamp.end(); ++each) {
    const work_origin& origin = each->origin;
    if (origin.kind == work_kind::watch ? ending.includes_watch(origin.stamp, origin.is_of_child)
                                        : ending.includes(origin.stamp)) {
      results.push_back(&*each);
    }
  }
  (void)drop_all(actor, results);
}

}  // namespace casty::detail
