#include "runtime/actor/death_watch.hpp"

#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "casty/runtime/context.hpp"
#include "runtime/services/effect_sink.hpp"
#include "runtime/services/event_bus.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

struct watch_entry {
  const envelope* end;  // the message for the watcher; an earlier watch had another one
  envelope* record;     // in the list of the watched actor; only that actor's worker may read it
  bool is_child;
};

// Open addressing, because a table with nodes was the largest cost in `bench_terminated`.
struct watch_table : boost::unordered_flat_map<actor_key, watch_entry, actor_key_hash> {};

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

}  // namespace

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
  if (!watch_table_of(watcher)
           .emplace(actor_key_of(watched), watch_entry{end, record, is_child})
           .second) {
    discard(record);
    return;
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
  const auto found = watcher->rare->watched->find(actor_key_of(watched));
  if (found == watcher->rare->watched->end()) {
    return;
  }
  post(make_system_message<watch_undone>(system_message::unwatch, watched, found->second.record));
  watcher->rare->watched->erase(found);
  if (effect_sink* sink = sink_of(worker::current()->system, handle_of(watcher))) {
    sink->on_unwatch(watched);
  }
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
    erase_if(*table, [](const auto& each) { return each.second.is_child; });
  }
}

void begin_watch(envelope* message) noexcept {
  cell* actor = message->actor;
  if (load(actor->generation) != message->generation) {
    send_back(message);
    return;
  }
  envelope*& first = rare_data_of(actor).watchers;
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
  table.erase(found);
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
