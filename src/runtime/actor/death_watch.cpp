#include "runtime/actor/death_watch.hpp"

#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "casty/runtime/context.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/stashed_results.hpp"
#include "runtime/services/effect_sink.hpp"
#include "runtime/services/event_bus.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

struct watch_entry {
  const envelope* end;  // the message for the watcher; an earlier watch had another one
  envelope* record;     // in the list of the watched actor; only that actor's worker may read it
  bool is_child;
  work_stamp stamp : 56;
};

// Open addressing, because a table with nodes was the largest cost in `bench_terminated`.
struct watch_table : boost::unordered_flat_map<actor_key, watch_entry, actor_key_hash> {
  [[nodiscard]] static actor_handle handle_with(const actor_key& key) noexcept {
    return {const_cast<cell*>(key.actor), key.generation, 0};
  }
  void set_stamp(iterator watch, work_stamp stamp) {
    by_stamp.remove(watch->second.stamp, handle_with(watch->first));
    watch->second.stamp = stamp & stamp_mask;
    by_stamp.add(watch->second.stamp, handle_with(watch->first));
  }
  void remove(iterator watch) noexcept {
    by_stamp.remove(watch->second.stamp, handle_with(watch->first));
    erase(watch);
  }

  stamped_actors by_stamp;
};

void watch_table_deleter::operator()(watch_table* table) const noexcept { delete table; }

namespace {

[[nodiscard]] watch_table& watch_table_of(cell* watcher) {
  auto& table = rare_data_of(watcher).watched;
  if (table == nullptr) {
    table.reset(new watch_table);
  }
  return *table;
}

[[nodiscard]] bool is_watched(const cell* actor, const actor_key& key,
                              const envelope* end) noexcept {
  const auto found = actor->rare->watched->find(key);
  return found != actor->rare->watched->end() && found->second.end == end;
}

// The target of a dead letter can be null. It counts as an actor that has stopped, because no
// running actor has the generation 0.
[[nodiscard]] actor_handle watchable(cell* watcher, const actor_handle& target) noexcept {
  return target.actor != nullptr ? target : actor_handle{watcher, 0, 0};
}

void remove_watch(cell* watcher, const actor_handle& watched) {
  const auto found = watcher->rare->watched->find(actor_key_of(watched));
  if (found == watcher->rare->watched->end()) {
    return;
  }
  post(make_system_message<watch_undone>(system_message::unwatch, watched, found->second.record));
  watcher->rare->watched->remove(found);
  if (effect_sink* sink = sink_of(worker::current()->system, handle_of(watcher))) {
    sink->on_unwatch(watched);
  }
}

// The message of a record without a watcher.
struct awaited_stop {
  terminated notice;
  reply_to<terminated> waiter;
};

// A program that polls `when_stopped` with a timeout must not fill the list of the actor.
[[nodiscard]] bool is_abandoned(const watch_record& record) noexcept {
  return record.event_stream == nullptr && record.watcher.actor == nullptr &&
         is_future_abandoned(reply_access::ask_of(payload_of<awaited_stop>(record.end).waiter));
}

// An actor can fail before the watch of its parent has reached it.
void add_recent_failure(const watch_record& record) noexcept {
  std::exception_ptr failure =
      worker::current()->system.recent_failures.find(actor_key_of(record.watched));
  if (failure != nullptr && record.ended != nullptr) {
    path_text* const path = path_of(record.watched);
    set_failure(path, std::move(failure));
    *record.ended = any_ref(record.watched, path);
  }
}

}  // namespace

struct when_stopped {};  // names the wait in errors

watch_record::~watch_record() {
  if (end != nullptr) {
    discard(end);
  }
}

void watch(cell* watcher, const actor_handle& target, envelope* end, any_ref* ended) {
  const actor_handle watched = watchable(watcher, target);
  end->kind = envelope_kind::watched_end;
  // In a mailbox, a message does not need the address of its receiver. So these fields contain the
  // address of the watched actor.
  end->actor = watched.actor;
  end->generation = watched.generation;
  envelope* record = make_system_message<watch_record>(system_message::watch, watched,
                                                       handle_of(watcher), watched, end, ended);
  const bool is_child = __atomic_load_n(&watched.actor->parent, __ATOMIC_ACQUIRE) == watcher;
  const auto [entry, is_new] =
      watch_table_of(watcher).emplace(actor_key_of(watched), watch_entry{end, record, is_child, 0});
  if (!is_new) {
    watch_table_of(watcher).set_stamp(entry,
                                      renew_stamp(watcher, work_kind::watch, entry->second.stamp));
    discard(record);
    return;
  }
  if (watcher->rare->states != nullptr) [[unlikely]] {
    watch_table_of(watcher).set_stamp(entry, stamp_new_work(watcher, work_kind::watch));
  }
  if (effect_sink* sink = sink_of(worker::current()->system, handle_of(watcher))) {
    sink->on_watch(watched);
  }
  post(record);
  if (node_link* const node = worker::current()->system.node.load(std::memory_order_acquire)) {
    node->watched(watched);
  }
}

void unwatch(cell* watcher, const actor_handle& target) {
  const actor_handle watched = watchable(watcher, target);
  if (watcher->rare == nullptr || watcher->rare->watched == nullptr) {
    return;
  }
  remove_watch(watcher, watched);
  if (has_stashed_results(watcher)) {
    drop_stashed_results(watcher, actor_key_of(watched));
  }
}

void end_watches(cell* watcher, const ending_work& ending) noexcept {
  if (watcher->rare->watched == nullptr) {
    return;
  }
  const auto& children = watcher->rare->states->children;
  const watch_table& table = *watcher->rare->watched;
  std::vector<actor_handle> candidates;
  if (ending.oldest() != 0) {
    candidates = table.by_stamp.since(ending.oldest());
  } else {
    for (const auto& [actor, watch] : table) {
      candidates.push_back(watch_table::handle_with(actor));
    }
  }
  std::vector<actor_handle> ended;
  for (const actor_handle& watched : candidates) {
    const watch_entry& watch = table.at(actor_key_of(watched));
    const auto child = watch.is_child ? children.find(ref_identity(watched)) : children.end();
    const bool is_kept_child = child != children.end() && !ending.includes(child->second.stamp);
    if (ending.includes_watch(watch.stamp, watch.is_child && !is_kept_child)) {
      ended.push_back(watched);
    }
  }
  for (const actor_handle& each : ended) {
    remove_watch(watcher, each);
  }
}

ask_state* watch_with_future(system_services& system, const actor_handle& watched) {
  ask_state* const block = open_future(
      *system.first_inbox, reply_operations_of<terminated, when_stopped>, duration::max());
  block->head.tag = pack_timeout(duration::max());
  ask_handle asked(block);
  awaited_stop awaited{terminated{any_ref(watched)}, reply_access::make<terminated>(block)};
  if (watched.actor == nullptr) {  // the target of some dead letters
    awaited.waiter.tell(awaited.notice);
    return asked.release();
  }
  envelope* const end = seal_with<awaited_stop>(
      {}, 0, [&awaited](void* storage) { ::new (storage) awaited_stop(std::move(awaited)); });
  post(make_system_message<watch_record>(system_message::watch, watched, actor_handle(), watched,
                                         end, &payload_of<awaited_stop>(end).notice.ref));
  if (node_link* const node = system.node.load(std::memory_order_acquire)) {
    node->watched(watched);
  }
  return asked.release();
}

void stop_with_failure(const actor_handle& actor, const std::exception_ptr& failure) noexcept {
  struct failure_note : worker_call {
    std::exception_ptr failure;
  };
  const auto keep = [](worker& /*worker*/, cell* proxy, worker_call& call) {
    if ((proxy->flags & ending) == 0) {
      rare_data_of(proxy).failure = static_cast<failure_note&>(call).failure;
    }
  };
  if (failure != nullptr) {
    post(
        make_system_message<failure_note>(system_message::call, actor, worker_call{keep}, failure));
  }
  request_stop(actor);
}

void end_watch_early(const watch_undone& undone) noexcept {
  envelope* next = undone.record->next;
  envelope** link = payload_of<watch_record>(undone.record).link;
  *link = next;
  if (next != nullptr) {
    payload_of<watch_record>(next).link = link;
  }
  discard(undone.record);
}

void unwatch_all(rare_data& watcher) noexcept {
  if (watcher.watched == nullptr) {
    return;
  }
  for (const auto& [actor, watch] : *watcher.watched) {
    const actor_handle watched{const_cast<cell*>(actor.actor), actor.generation, 0};
    post(make_system_message<watch_undone>(system_message::unwatch, watched, watch.record));
  }
  watcher.watched->clear();
}

// The children stop, so their watch records return by themselves, and are ignored.
void unwatch_children(cell* watcher) noexcept {
  if (watch_table* table = watcher->rare->watched.get()) {
    for (auto next = table->begin(); next != table->end();) {
      if (const auto each = next++; each->second.is_child) {
        table->remove(each);
      }
    }
  }
}

void begin_watch(envelope* message) noexcept {
  cell* actor = message->actor;
  if (load(actor->generation) != message->generation) {
    add_recent_failure(payload_of<watch_record>(message));
    send_back(message);
    return;
  }
  envelope*& first = rare_data_of(actor).watchers;
  while (first != nullptr && is_abandoned(payload_of<watch_record>(first))) {
    end_watch_early({first});
  }
  message->next = first;
  if (first != nullptr) {
    payload_of<watch_record>(first).link = &message->next;
  }
  payload_of<watch_record>(message).link = &first;
  first = message;
}

void send_back(envelope* message) noexcept {
  const auto& record = payload_of<watch_record>(message);
  if (record.event_stream != nullptr) {
    end_subscriptions(*record.event_stream, record.watched);
    discard(message);
    return;
  }
  if (record.watcher.actor == nullptr) {
    const auto& awaited = payload_of<awaited_stop>(record.end);
    awaited.waiter.tell(awaited.notice);
    discard(message);
    return;
  }
  message->tag = static_cast<std::uint16_t>(system_message::watched_end);
  message->actor = record.watcher.actor;
  message->generation = record.watcher.generation;
  post(message);
}

void end_watch(worker& worker, envelope* message) noexcept {
  auto& record = payload_of<watch_record>(message);
  cell* actor = message->actor;
  if (load(actor->generation) == message->generation && (actor->flags & ending) == 0 &&
      is_watched(actor, actor_key_of(record.watched), record.end)) {
    worker.enqueue(actor, std::exchange(record.end, nullptr));
  }
  discard(message);
}

bool take_watched(cell* actor, const actor_key& ended, const envelope* end) noexcept {
  watch_table& table = *actor->rare->watched;
  const auto found = table.find(ended);
  if (found == table.end() || found->second.end != end) {
    return false;
  }
  work_origin& origin = worker::current()->origin;
  origin.set(work_kind::watch, found->second.stamp, end);
  origin.watched = ended;
  origin.is_of_child = found->second.is_child;
  table.remove(found);
  return true;
}

void tell_watchers(rare_data& rare, const any_ref& ended) noexcept {
  // The watchers are notified in the order in which they began to watch.
  envelope* first = nullptr;
  while (rare.watchers != nullptr) {
    envelope* next = rare.watchers->next;
    rare.watchers->next = first;
    first = rare.watchers;
    rare.watchers = next;
  }
  while (first != nullptr) {
    envelope* message = std::exchange(first, first->next);
    const auto& record = payload_of<watch_record>(message);
    if (record.ended != nullptr) {
      *record.ended = ended;
    }
    send_back(message);
  }
}

}  // namespace casty::detail
