// Spawns actors. Children start on the worker of their parent, except blocking actors, routees,
// and the children of actors on a routing thread.
#include <algorithm>
#include <utility>
#include <vector>

#include "casty/runtime/context.hpp"
#include "runtime/actor/interceptors.hpp"
#include "runtime/actor/states.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/scheduler/network_worker.hpp"
#include "runtime/system/engine.hpp"
#include "runtime/system/own_actors.hpp"
#include "runtime/system/spawn_config.hpp"

namespace casty::detail {

namespace {

// Frees everything that a spawn has allocated, unless it succeeds.
struct spawn_rollback {
  explicit spawn_rollback(cell* made) noexcept : actor(made) {}
  spawn_rollback(const spawn_rollback&) = delete;
  spawn_rollback& operator=(const spawn_rollback&) = delete;
  ~spawn_rollback() {
    if (actor != nullptr) {
      free_bound(actor);
      delete actor->rare;
      store(actor->generation, load(actor->generation) + 1);
      free_cell(actor);
    }
  }
  cell* actor;
};

// The arguments of a spawn.
struct spawn_request {
  cell* parent;
  behavior_base& first;
  std::string_view name;
  const spawn_options& options;
  std::string_view remote_path = {};  // path of the remote actor, if this is its proxy
  std::uint16_t exempt_messages = 0;  // see `own_options`
  bool is_own = false;                // from `spawn_own` or `spawn_internal`
  own_home home = own_home::any;      // only of a child
};

// Each worker takes numbers in ranges, so that workers do not compete for the shared counter. But
// the numbers of siblings must show their age, and any thread can spawn a top-level actor.
[[nodiscard]] std::uint64_t next_number(system_services& system, const cell* parent) noexcept {
  worker* worker = worker::current();
  if (parent == nullptr || worker == nullptr || &worker->system != &system) {
    return system.next_number.fetch_add(1, std::memory_order_relaxed);
  }
  return worker->take_number();
}

cell* make_cell(system_services& system, worker_inbox* home, const spawn_request& request) {
  const auto& [parent, first, name, options, remote_path, exempt_messages, is_own, place] = request;
  if (first.operations() == nullptr && first.as_outcome() != outcome::stopped) {
    throw error(errc::bad_behavior,
                "the first behavior of an actor cannot be same, unhandled or restart");
  }
  spawn_rollback made(allocate_cell());
  cell* actor = made.actor;
  if (system.platform.scheduler->chooses()) {
    assign_ascending_generation(actor);
  }
  __atomic_store_n(&actor->owner, home, __ATOMIC_RELEASE);
  __atomic_store_n(&actor->parent, parent, __ATOMIC_RELEASE);
  give_number(actor, next_number(system, parent));
  if (options.mailbox.capacity != 0 && options.mailbox.capacity != mailbox::as_configured) {
    bind_mailbox(actor, options.mailbox, exempt_messages, is_own || exempt_messages != 0);
  }
  const bool has_layers = interceptor_of(first) != nullptr;
  if (has_layers || is_own || !name.empty()) {
    rare_data_of(actor).is_own = is_own;
  }
  if (!name.empty()) {
    path_step* above = parent == nullptr ? user_step() : worker::current()->kept_step(parent);
    actor->rare->path = system.names.take(above, name_in_path(name), number_of(actor));
  } else if (!remote_path.empty()) {
    rare_data_of(actor).path = system.names.take_remote(remote_path, number_of(actor));
  }
  if (has_layers) {
    actor->rare->initial.emplace(std::move(first));
    actor->rare->begun = false;
    actor->flags |= starting;
  } else if (first.operations() == nullptr) {
    actor->flags |= stop_requested;
  } else {
    move_in(actor, first);
  }
  return std::exchange(made.actor, nullptr);
}

}  // namespace

void discard_unstarted(cell* actor) noexcept {
  destroy_behavior(actor);
  auto* system = __atomic_load_n(&home_of(actor)->system, __ATOMIC_ACQUIRE);
  if (actor->rare != nullptr && actor->rare->path != nullptr && system != nullptr) {
    system->names.free(actor->rare->path);
  }
  const spawn_rollback forgotten(actor);
}

namespace {

[[nodiscard]] bool wants_dedicated_thread(const spawn_options& options) noexcept {
  return options.dispatcher == dispatcher::blocking;
}

[[nodiscard]] spawn_options settled_options(system_services& system, behavior_base& first,
                                            std::string_view name, const spawn_options& requested) {
  if (requested.on.number() != 0 && requested.dispatcher != dispatcher::as_configured) {
    throw error(errc::bad_argument, "spawn_options has both 'on' and 'dispatcher'; set only one");
  }
  spawn_options settled =
      system.config.get() == nullptr ? requested : configure(system, first, name, requested);
  if (settled.mailbox.capacity == mailbox::as_configured) {
    if (const mailbox of_router = mailbox_of_router(first); of_router.capacity != 0) {
      settled.mailbox = of_router;
    }
  }
  return settled;
}

// Makes an actor, and tells another worker to adopt it.
actor_handle spawn_on_other_worker(system_services& system, worker& home,
                                   const spawn_request& request, bool stops_at_once = false) {
  cell* actor = make_cell(system, home.inbox, request);
  const actor_handle made = self_of(actor);
  actor->flags |= unadopted;
  if (stops_at_once) {
    actor->flags |= stop_requested;
  }
  send_to(*home.inbox, make_system_message<nothing>(system_message::adopt, handle_of(actor)));
  return made;
}

[[nodiscard]] bool is_stopping_children(const cell* parent) noexcept {
  return (parent->flags & (stopping | restarting)) != 0;
}

// Starts a child on another worker. False if its parent stops, or the system terminates.
bool spawn_migrated(system_services& system, worker& home, const spawn_request& request,
                    actor_handle& made) {
  cell* parent = request.parent;
  return !is_stopping_children(parent) && pool_of(system).before_shutdown([&] {
    std::vector<actor_handle>& children = rare_data_of(parent).migrated_children;
    if (children.size() == children.capacity()) {
      children.reserve(2 * children.size() + 1);
    }
    cell* actor = make_cell(system, home.inbox, request);
    envelope* adoption = make_system_message<nothing>(system_message::adopt, handle_of(actor));
    actor->flags |= unadopted | migrated;
    actor->next_sibling = static_cast<std::uint32_t>(children.size());
    children.push_back(handle_of(actor));
    ++parent->rare->children;
    made = self_of(actor);
    send_to(*home.inbox, adoption);
    return true;
  });
}

// Data shards run no handlers of the program, and are cheapest beside their shard actors. With many
// workers, they need more cores than that.
[[nodiscard]] bool leaves_routing_thread(worker& parent_worker, own_home home) noexcept {
  return parent_worker.use == worker_use::routing && home != own_home::beside_network &&
         (home != own_home::of_data ||
          pool_of(parent_worker.system).workers.size() >= many_workers);
}

actor_handle spawn_settled(worker& parent_worker, const spawn_request& request) {
  cell* parent = request.parent;
  if (wants_dedicated_thread(request.options) && !is_stopping_children(parent)) {
    worker_pool& pool = pool_of(parent_worker.system);
    actor_handle made;
    if (pool.on_dedicated_thread([&](worker& dedicated_worker) {
          rare_data& rare = rare_data_of(parent);
          rare.dedicated_children.reserve(rare.dedicated_children.size() + 1);
          made = spawn_on_other_worker(pool, dedicated_worker, request);
          rare.dedicated_children.push_back(made);
          ++rare.children;
        })) {
      return made;
    }
    pool.check_thread_limit();
  }
  if (leaves_routing_thread(parent_worker, request.home)) {
    worker_pool& pool = pool_of(parent_worker.system);
    worker& home = request.home == own_home::of_replicated ? home_for_replicated_entity(pool)
                                                           : home_for_entity(pool);
    if (actor_handle made; spawn_migrated(pool, home, request, made)) {
      return made;
    }
  }
  cell* actor = make_cell(parent_worker.system, parent_worker.inbox, request);
  if (is_stopping_children(parent)) {
    actor->flags |= stop_requested;  // its siblings have already been told to stop
  }
  parent_worker.adopt(actor);
  if (effect_sink* sink = sink_of(parent_worker.system, handle_of(parent))) {
    sink->on_spawn(handle_of(actor), request.name);
  }
  return self_of(actor);
}

// Returns the child.
actor_handle owned_by_state(cell* parent, const actor_handle& child) {
  if (states_of(parent) != nullptr) [[unlikely]] {
    note_child(parent, child);
  }
  return child;
}

// The mailbox of a routee in a pool that compares loads: senders count the messages that they send.
mailbox counting(const mailbox& requested) {
  if (requested.capacity == 0 || requested.capacity == mailbox::as_configured) {
    return {.capacity = counts_handled | unbounded, .overflow = overflow::backpressure};
  }
  const bool drops_oldest = requested.overflow == overflow::drop_oldest;
  return {.capacity = counts_handled | (requested.capacity + 1),  // and the message that is handled
          .overflow = drops_oldest ? overflow::drop_oldest : overflow::backpressure};
}

actor_handle spawn_on(system_services& system, worker& home, const spawn_request& request) {
  if (worker::current() != &home) {
    return spawn_on_other_worker(system, home, request);
  }
  cell* actor = make_cell(system, home.inbox, request);
  home.adopt(actor);
  return self_of(actor);
}

[[nodiscard]] bool involves_local_worker(const worker& parent_worker,
                                         const spawn_options& options) noexcept {
  return options.on.number() != 0 || parent_worker.use == worker_use::local;
}

// Spawns a child on a local worker, or the child of an actor there. Only the code chooses its
// thread, because the configuration must not move an actor away from the thread of a GUI.
actor_handle spawn_with_local_worker(worker& parent_worker, const spawn_request& configured,
                                     dispatcher requested) {
  worker_pool& pool = pool_of(parent_worker.system);
  spawn_options options = configured.options;
  options.dispatcher = requested;
  const spawn_request request{configured.parent, configured.first, configured.name, options};
  actor_handle made;
  if (options.on.number() != 0) {
    const local_spawn spawning(*pool.locals, options.on.number());
    if (&spawning.home() != &parent_worker) {
      pool.locals->note_split_family();
      rare_data& rare = rare_data_of(request.parent);
      if (rare.dedicated_children.size() == rare.dedicated_children.capacity()) {
        rare.dedicated_children.reserve(2 * rare.dedicated_children.size() + 1);
      }
      made = spawn_on_other_worker(pool, spawning.home(), request,
                                   is_stopping_children(request.parent));
      rare.dedicated_children.push_back(made);
      ++rare.children;
      return made;
    }
  } else if (requested == dispatcher::shared &&
             spawn_migrated(pool, pool.next_worker(), request, made)) {
    pool.locals->note_split_family();
    return made;
  }
  return spawn_settled(parent_worker, request);
}

// Many actors that one handler spawns often exchange messages with their neighbours, whose cells
// also share cache lines. So after some for each worker, they start in blocks, the first one on the
// handler's worker. Each border between two blocks slows down `bench_chatty_groups`, and larger
// blocks leave `bench_unbalanced_cobwebbed_tree` on one worker.
worker& home_for_top_actor(worker_pool& pool) noexcept {
  constexpr std::size_t single_per_worker = 16;
  constexpr std::size_t block_actors = 512;
  worker* const spawner = worker::current();
  if (spawner == nullptr || &spawner->system != &pool || spawner->use != worker_use::actors) {
    return pool.next_worker();
  }
  const std::size_t count = spawner->count_top_spawn();
  if (count <= single_per_worker * pool.workers.size()) {
    return pool.next_worker();
  }
  worker& home =
      *pool.workers[(spawner->number + ((count - 1) / block_actors)) % pool.workers.size()];
  return &home == spawner || !home.has_long_turns() ? home : pool.next_worker();
}

}  // namespace

// If the scheduler chooses the turns, all actors are spread, so that tests see more orders.
std::size_t worker::count_top_spawn() noexcept {
  if (std::exchange(spawning_message_, handled) != handled || chooses_) {
    top_spawns_ = 0;
  }
  return ++top_spawns_;
}

// Spawns an actor that has no name, interceptors, bounded mailbox or dedicated thread.
actor_handle worker::spawn_plain(cell* parent, behavior_base& first) {
  cell* actor = allocate_cell();
  if (chooses_) [[unlikely]] {
    assign_ascending_generation(actor);
  }
  __atomic_store_n(&actor->owner, inbox, __ATOMIC_RELEASE);
  __atomic_store_n(&actor->parent, parent, __ATOMIC_RELEASE);
  give_number(actor, take_number());
  move_in(actor, first);
  if (parent->rare == nullptr) [[unlikely]] {
    try {
      (void)rare_data_of(parent);
    } catch (...) {
      discard_unstarted(actor);
      throw;
    }
  }
  ++stats.started;
  ++parent->rare->children;
  link_sibling(actor, parent->rare->first_child);
  announce_start(actor);
  return {actor, load(actor->generation), 0};
}

actor_handle spawn_child(cell* parent, behavior_base&& first, std::string_view name,
                         const spawn_options& options) {
  worker& worker = *worker::current();
  if (name.empty() && options.mailbox.capacity == mailbox::as_configured &&
      options.dispatcher == dispatcher::as_configured && first.operations() != nullptr &&
      interceptor_of(first) == nullptr && worker.may_spawn_plain() &&
      !is_stopping_children(parent) && options.on.number() == 0 && states_of(parent) == nullptr) {
    return worker.spawn_plain(parent, first);
  }
  const spawn_options settled = settled_options(worker.system, first, name, options);
  const spawn_request request{parent, first, name, settled};
  return owned_by_state(parent, involves_local_worker(worker, options)
                                    ? spawn_with_local_worker(worker, request, options.dispatcher)
                                    : spawn_settled(worker, request));
}

actor_handle worker::spawn_routee(cell* parent, behavior_base&& first, const spawn_options& options,
                                  unsigned position, bool is_counted) {
  worker_pool& pool = pool_of(system);
  worker& home = *pool.workers[(number + position) % pool.workers.size()];
  spawn_options settled = settled_options(system, first, {}, options);
  // Otherwise the limit of the pool would only move its queue into the routees.
  if (settled.mailbox.capacity == mailbox::as_configured && (parent->flags & bounded) != 0) {
    settled.mailbox = {parent->rare->bound->capacity, overflow::backpressure};
  }
  if (is_counted) {
    settled.mailbox = counting(settled.mailbox);
  }
  const spawn_request request{parent, first, {}, settled};
  actor_handle made;
  if (involves_local_worker(*this, options)) {
    made = spawn_with_local_worker(*this, request, options.dispatcher);
  } else if (&home == this || wants_dedicated_thread(settled) ||
             !spawn_migrated(system, home, request, made)) {
    made = spawn_settled(*this, request);
  }
  return owned_by_state(parent, made);
}

actor_handle spawn_top(system_services* system, behavior_base&& first, std::string_view name,
                       const spawn_options& options) {
  if (system->terminated.load(std::memory_order_acquire)) {
    throw error(errc::system_terminated, "a terminated system cannot spawn actors");
  }
  const spawn_options settled = settled_options(*system, first, name, options);
  const spawn_request request{nullptr, first, name, settled};
  if (options.on.number() != 0) {
    const local_spawn spawning(*pool_of(*system).locals, options.on.number());
    return spawn_on(*system, spawning.home(), request);
  }
  if (wants_dedicated_thread(settled)) {
    actor_handle made;
    if (pool_of(*system).on_dedicated_thread([&](worker& dedicated_worker) {
          made = spawn_on_other_worker(*system, dedicated_worker, request);
        })) {
      return made;
    }
    pool_of(*system).check_thread_limit();
  }
  return spawn_on(*system, home_for_top_actor(pool_of(*system)), request);
}

actor_handle spawn_internal(system_services* system, behavior_base&& first, std::string_view path,
                            const spawn_options& options) {
  if (system->terminated.load(std::memory_order_acquire)) {
    throw error(errc::system_terminated, "a terminated system cannot spawn actors");
  }
  return spawn_on(*system, home_for_proxy(pool_of(*system)),
                  {nullptr, first, {}, options, path, 0, true});
}

actor_handle spawn_own(system_services* system, behavior_base&& first, std::string_view name,
                       const own_options& options) {
  if (system->terminated.load(std::memory_order_acquire)) {
    throw error(errc::system_terminated, "a terminated system cannot spawn actors");
  }
  check_name(name);
  const spawn_options settled{options.mailbox, options.dispatcher};
  worker_pool& pool = pool_of(*system);
  if (options.dispatcher == dispatcher::blocking) {
    actor_handle made;
    const auto spawn = [&](worker& thread) {
      made = spawn_on_other_worker(pool, thread, {nullptr, first, name, settled, {}, 0, true});
    };
    if (pool.on_dedicated_thread(spawn)) {
      return made;
    }
    pool.check_thread_limit();
  }
  worker& to = options.home == own_home::any        ? pool.next_worker()
               : options.home == own_home::of_shard ? home_for_shard(pool)
                                                    : home_beside_network(pool);
  return spawn_on(*system, to, {nullptr, first, name, settled, {}, options.exempt_messages, true});
}

actor_handle spawn_own_child(cell* parent, behavior_base&& first, std::string_view name,
                             const own_options& options) {
  check_name(name);
  worker& current = *worker::current();
  const spawn_options settled{options.mailbox, options.dispatcher};
  spawn_request request{parent, first, name, settled, {}, options.exempt_messages};
  request.home = options.home;
  worker* const home =
      options.pool == nullptr ? nullptr : options.pool->next_worker(current.system);
  actor_handle made;
  if (home == nullptr || !spawn_migrated(current.system, *home, request, made)) {
    made = spawn_settled(current, request);
  }
  return owned_by_state(parent, made);
}

// The threads are taken from those of blocking actors, and are not given back.
worker* thread_pool::next_worker(system_services& system) {
  const std::lock_guard lock(mutex_);
  try {
    const auto add = [this](worker& added) { workers_.push_back(&added); };
    if (workers_.size() < threads_max_ && pool_of(system).on_dedicated_thread(add)) {
      return workers_.back();
    }
  } catch (const error&) {  // the actor can share a thread that the pool has already
    if (workers_.empty()) {
      throw;
    }
  }
  if (workers_.empty()) {
    pool_of(system).check_thread_limit();
    return nullptr;
  }
  // If most threads are blocked, the others would get all new actors, and keep them.
  const auto blocked = std::count_if(workers_.begin(), workers_.end(),
                                     [](const worker* each) { return each->has_long_turns(); });
  if (static_cast<std::size_t>(2 * blocked) <= workers_.size()) {
    for (auto left = blocked; left > 0 && workers_[next_ % workers_.size()]->has_long_turns();
         --left) {
      ++next_;
    }
  }
  return workers_[next_++ % workers_.size()];
}

bool worker::may_spawn_plain() const noexcept {
  return system.config.get() == nullptr && system.effects == nullptr && !shutting_down;
}

void worker::take_numbers() noexcept {
  // One by one if the scheduler chooses the turns, so that a seed gives the same run as in earlier
  // versions.
  const std::uint64_t range = chooses_ ? 1 : 1024;
  next_number_ = system.next_number.fetch_add(range, std::memory_order_relaxed);
  last_number_ = next_number_ + range;
}

}  // namespace casty::detail
