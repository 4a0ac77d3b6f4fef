// Migration of actors: an idle worker requests work, and a busy worker gives it half of its
// runnable actors, each with its mailbox.
//
//   idle worker                        busy worker
//   wants_work: false -> true
//                                      wants_work: true -> false, a promise
//                                      owner of each actor: on its way to the idle worker
//                                      waits for sends to its inbox that have already begun
//                                      drains its inbox, which contains these messages
//                        <- migrate --  sends the actors
//   owner of each actor: arriving
//   delivers messages that came early
//   owner of each actor: itself
//
// Messages from senders that have read the old owner are in the mailbox, which moves with the
// actor. Messages from senders that have read the new owner wait there for the actor. So the
// messages of each sender stay in order. Messages that the new worker itself sends wait in the same
// queue, until all are delivered.
//
// placement.hpp also sends actors to a worker that has not requested them. `announce_actors` then
// takes the place of the promise.
#include "runtime/scheduler/migration.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <utility>

#include "core/assert.hpp"
#include "runtime/actor/interceptors.hpp"
#include "runtime/actor/timers.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/scheduler/long_turns.hpp"
#include "runtime/scheduler/placement_plan.hpp"
#include "runtime/scheduler/worker_pool.hpp"

namespace casty::detail {

namespace {

// The shortest average turn that is worth a migration. For shorter turns, the messages between the
// workers cost more than the second core gains.
constexpr std::int64_t worthwhile_turn_ns = 2'000;
// Turns must be long in this number of consecutive rounds: a single round may be long because its
// thread did not run.
constexpr unsigned worthwhile_rounds = 3;
// The most actors that leave together because of a long turn. If more wait, half of them leave.
constexpr unsigned leave_together_max = 16;
// The most idle actors that leave because of a long turn.
constexpr std::size_t idle_leavers_max = 256;
// A round should not take longer: timers, the inbox and workers that request work wait for its end.
constexpr std::int64_t long_round_ns = 200'000;
constexpr std::int64_t short_round_ns = 50'000;
// The number of runnable actors that are checked, and the rounds to wait if none of them could
// leave.
constexpr unsigned checked_actors_max = 8192;
constexpr unsigned rounds_without = 64;

constinit thread_local long_round_series own_long_rounds;
constinit thread_local job_detector own_jobs;
constinit thread_local std::uint64_t own_counted_messages = 0;
constinit thread_local unsigned own_rounds_until_count = 0;

// Counting the run queue is slow. So a busy worker counts only while another one wants work, and
// skips some rounds after it has found a short queue.
[[nodiscard]] bool is_too_crowded_for_samples(const worker& busy) noexcept {
  if (pool_of(busy.system).workers_wanting_work.load(std::memory_order_relaxed) == 0) {
    return false;
  }
  if (own_rounds_until_count != 0) {
    --own_rounds_until_count;
    return false;
  }
  const bool is_crowded = busy.runnable().count(sampled_runnable_max + 1) > sampled_runnable_max;
  own_rounds_until_count = is_crowded ? 0 : rounds_without;
  return is_crowded;
}

// Whether any half of the runnable actors is worth a migration, regardless of partners. A turn
// is also long if it passes on a stream of short messages, and so is a round with a long inbox.
// These messages could all become crossings, so placement.hpp decides about their actors, unless
// there are too many runnable actors for its samples.
[[nodiscard]] bool is_heavy(const worker& busy, std::int64_t round_ns, unsigned turns,
                            std::uint64_t messages) noexcept {
  return round_ns >= worthwhile_turn_ns * turns &&
         (round_ns >= crossing_ns * static_cast<std::int64_t>(messages) ||
          is_too_crowded_for_samples(busy));
}

[[nodiscard]] bool has_group_strategy(const rare_data& rare) noexcept {
  for (const interceptor* each = rare.interceptors; each != nullptr; each = each->outer) {
    if (const supervision* strategy = strategy_of(*each);
        strategy != nullptr && strategy->all_for_one) {
      return true;
    }
  }
  return false;
}

// An actor with children, timers or a suspended handler leaves only because of a long turn.
// Otherwise its messages to children, and to the actors that it asks, would have to change threads.
[[nodiscard]] bool is_alone(const cell* actor) noexcept {
  return (actor->flags & ~(scheduled | migrated)) == 0 &&
         (actor->rare == nullptr || (actor->rare->children == 0 && actor->rare->timers == nullptr));
}

// The children of an actor that leaves stay. From now on their parent is on another worker.
// @throws  `std::bad_alloc`, before anything has changed.
void leave_children(worker& worker, cell* parent) {
  rare_data* rare = parent->rare;
  if (rare == nullptr || rare->first_child == 0) {
    return;
  }
  rare->migrated_children.reserve(rare->children);
  for (std::uint32_t next = std::exchange(rare->first_child, 0); next != 0;) {
    cell* child = cell_at(next);
    next = child->next_sibling;
    child->next_sibling = static_cast<std::uint32_t>(rare->migrated_children.size());
    child->flags |= migrated;
    rare->migrated_children.push_back(handle_of(child));
    ++worker.migrated_in;
  }
}

// Null if no other worker requests work.
[[nodiscard]] worker_inbox* inbox_wanting_work(const worker& giver) noexcept {
  for (const auto& each : pool_of(giver.system).workers) {
    if (each.get() != &giver && each->inbox->wants_work.load(std::memory_order_relaxed)) {
      return each->inbox;
    }
  }
  return nullptr;
}

}  // namespace

// An actor stays while it starts, restarts or stops. Actors that restart together stay together,
// with their parent.
bool may_leave(const cell* actor) noexcept {
  constexpr unsigned movable =
      scheduled | migrated | waiting | resumable | idle_timed | defers_replies | bounded;
  if ((actor->flags & ~movable) != 0) {
    return false;
  }
  const rare_data* rare = actor->rare;
  return rare == nullptr ||
         (rare->restart == nullptr && !rare->has_group && !has_group_strategy(*rare));
}

void worker::balance_load(std::int64_t spent, unsigned turns) noexcept {
  if (migration_target_ != nullptr) {
    finish_migration();
  }
  if (has_requested_work_ && (shutting_down || !runnable_.empty())) {
    withdraw_request();
  }
  if (dealt_job_ != nullptr) [[unlikely]] {
    deal_jobs();
  }
  const std::uint64_t messages = arrived + exchanged.sent;
  const std::uint64_t new_messages = messages - std::exchange(own_counted_messages, messages);
  if (turns == 0) {
    return;
  }
  if (spent > long_round_ns) {
    turns_a_round_ = std::max(turns_a_round_ / 2, 1U);
  } else if (spent < short_round_ns) {
    turns_a_round_ = std::min(turns_a_round_ * 2, turns_a_round_max);
  }
  heavy_rounds_ = is_heavy(*this, spent, turns, new_messages) ? heavy_rounds_ + 1 : 0;
  const bool is_long = spent > unfair_round_ns && last_interrupted_ != nullptr;
  const bool is_unfair =
      is_long && (own_long_rounds.add(last_interrupted_, spent) || is_runnable(last_interrupted_));
  store(has_long_turns_, is_unfair);
  if (own_jobs.is_job(is_long ? stats.handling : nullptr, spent) && use == worker_use::actors) {
    dealt_job_ = stats.handling;
    deal_jobs();
  }
  if ((heavy_rounds_ < worthwhile_rounds && !is_unfair) || use != worker_use::actors ||
      shutting_down || migration_target_ != nullptr ||
      pool_of(system).workers_wanting_work.load(std::memory_order_relaxed) == 0 ||
      (!is_unfair && runnable_.count(2) < 2)) {
    return;
  }
  if (is_unfair) {
    migrates_at_once_ = true;
    offer_work();
    migrates_at_once_ = migration_target_ != nullptr;
    return;
  }
  if (rounds_to_wait_ != 0) {
    --rounds_to_wait_;
    return;
  }
  if (giveaways_.is_over(now)) {
    offer_work();
    if (outgoing_ != nullptr) {
      giveaways_.note_giveaway(actor_key_of(handle_of(outgoing_)), *migration_target_, now);
    }
  }
}

// The actor may have ended: only its address is compared.
bool worker::is_runnable(const cell* actor) const noexcept {
  bool is_found = false;
  runnable_.visit(checked_actors_max,
                  [&](const cell* each) { is_found = is_found || each == actor; });
  return is_found;
}

void worker::offer_work() noexcept {
  if (worker_inbox* const idle = inbox_wanting_work(*this)) {
    start_migration(*idle);
  }
}

bool worker::offer_actors(const leaving_actors& actors) noexcept {
  worker_inbox* const idle = inbox_wanting_work(*this);
  if (idle == nullptr || !promise_work(*idle)) {
    return false;
  }
  detach_all(actors);
  return true;
}

bool worker::send_actors(const leaving_actors& actors, worker_inbox& to) noexcept {
  if (!to.announce_actors()) {
    return false;
  }
  migration_target_ = &to;
  is_migration_requested_ = false;
  giveaways_.note_following(to, now);
  detach_all(actors);
  return true;
}

// Actors at the end of a very long run queue stay.
void worker::detach_all(const leaving_actors& actors) noexcept {
  runnable_.remove_if(checked_actors_max, [&](cell* actor) {
    return actors.contains(actor) && detach_actor(actor, *migration_target_);
  });
  for (cell* const actor : actors.all()) {
    if ((actor->flags & (scheduled | unadopted)) == 0) {
      (void)detach_actor(actor, *migration_target_);
    }
  }
  finish_migration();
}

// If the scheduler chooses the turns, they take no time. So random numbers decide which worker
// migrates actors, and how long the migration takes. True while actors migrate.
bool worker::balance_load_at_random() noexcept {
  const std::uint64_t drawn = system.platform.random->next();
  if (migration_target_ != nullptr) {
    if (drawn % 4 == 0) {
      finish_migration();
    }
    return true;
  }
  if (has_requested_work_ && (shutting_down || (!runnable_.empty() && drawn % 4 == 1))) {
    withdraw_request();
  }
  if (runnable_.empty()) {
    request_work();
  } else if (drawn % 4 > 1 && !shutting_down && runnable_.count(2) > 1) {
    offer_work();
  }
  return migration_target_ != nullptr;
}

void worker::request_work() noexcept {
  if (has_requested_work_ || use != worker_use::actors || shutting_down ||
      pool_of(system).workers.size() < 2) {
    return;
  }
  has_requested_work_ = true;
  inbox->wants_work.store(true, std::memory_order_release);
  pool_of(system).workers_wanting_work.fetch_add(1, std::memory_order_relaxed);
}

// Withdraws the request for work. If actors have been promised already, the worker waits for them.
void worker::withdraw_request() noexcept {
  if (inbox->wants_work.exchange(false, std::memory_order_acq_rel)) {
    pool_of(system).workers_wanting_work.fetch_sub(1, std::memory_order_relaxed);
    has_requested_work_ = false;
  }
}

// After a long turn, all other runnable actors leave, unless there are many: the actor that had the
// long turn may soon have another one. In all other cases, every second runnable actor leaves.
void worker::start_migration(worker_inbox& to) noexcept {
  const unsigned checked = runnable_.count(checked_actors_max);
  const bool leave_all = migrates_at_once_ && checked <= leave_together_max;
  bool is_second = false;
  for (unsigned each = 0; each < checked; ++each) {
    cell* actor = runnable_.take_first();
    const bool is_movable = may_leave(actor) && (migrates_at_once_ || chooses_ || is_alone(actor));
    is_second = is_second != is_movable;
    if (!is_movable || (leave_all ? actor == last_interrupted_ : is_second)) {
      runnable_.append(actor);
      continue;
    }
    if (!promise_work(to)) {
      runnable_.append(actor);
      return;
    }
    if (!detach_actor(actor, to)) {
      runnable_.append(actor);
    }
  }
  if (leave_all || (chooses_ && is_second)) {
    detach_idle_actors(to);
  }
  if (migration_target_ == nullptr) {
    rounds_to_wait_ = rounds_without;
  }
}

// False if another worker was first, or if the idle worker has found work.
bool worker::promise_work(worker_inbox& to) noexcept {
  if (migration_target_ == nullptr && to.wants_work.exchange(false, std::memory_order_acq_rel)) {
    pool_of(system).workers_wanting_work.fetch_sub(1, std::memory_order_relaxed);
    migration_target_ = &to;
    is_migration_requested_ = true;
  }
  return migration_target_ != nullptr;
}

// Moves idle actors, too. Otherwise the next long turn would delay each of them once, when it gets
// its next message. Only the first ones leave, so that this takes less time than a long turn.
void worker::detach_idle_actors(worker_inbox& to) noexcept {
  std::array<cell*, idle_leavers_max> leaving;
  std::size_t count = 0;
  const auto add_all = [&](std::uint32_t first) {
    for (std::uint32_t next = first; next != 0 && count != leaving.size();) {
      leaving[count++] = cell_at(next);
      next = cell_at(next)->next_sibling;
    }
  };
  add_all(first_top);
  for (std::size_t parent = 0; parent != count; ++parent) {
    if (leaving[parent]->rare != nullptr) {
      add_all(leaving[parent]->rare->first_child);
    }
  }
  for (cell* const actor : std::span(leaving).first(count)) {
    const bool had_long_turn = migrates_at_once_ && actor == last_interrupted_;
    if (!had_long_turn && (actor->flags & scheduled) == 0 && may_leave(actor) &&
        (!promise_work(to) || !detach_actor(actor, to))) {
      return;
    }
  }
}

// False if there is no memory to list the actor at its parent.
bool worker::detach_actor(cell* actor, worker_inbox& to) noexcept {
  const bool is_listed = (actor->flags & migrated) != 0 || actor->parent == nullptr;
  bool is_added = false;
  try {
    if (!is_listed) {
      actor->parent->rare->migrated_children.push_back(handle_of(actor));
      is_added = true;
    }
    leave_children(*this, actor);
  } catch (...) {
    if (is_added) {
      actor->parent->rare->migrated_children.pop_back();
    }
    return false;
  }
  if ((actor->flags & migrated) != 0) {
    --migrated_in;
  } else if (actor->parent == nullptr) {
    unlink_sibling(actor, first_top);
  } else {
    const rare_data& rare = *actor->parent->rare;
    unlink_sibling(actor, actor->parent->rare->first_child);
    actor->next_sibling = static_cast<std::uint32_t>(rare.migrated_children.size() - 1);
    actor->flags |= migrated;
  }
  detach_timers(actor);
  actor->flags &= static_cast<std::uint16_t>(~scheduled);
  actor->flags |= unadopted;
  __atomic_store_n(&actor->owner, migrating_to(to), __ATOMIC_SEQ_CST);
  actor->run_next = outgoing_;
  outgoing_ = actor;
  return true;
}

void worker::finish_migration() noexcept {
  if (migration_epoch_ == 0) {
    migration_epoch_ = next_migration_epoch();
  }
  if (has_inflight_sends(*inbox, migration_epoch_)) {
    return;  // a send that began earlier is still in progress: next round
  }
  migration_epoch_ = 0;
  migrates_at_once_ = false;
  drain_inbox();
  send_to(*std::exchange(migration_target_, nullptr),
          make_system_message<migrated_actors>(system_message::migrate, actor_handle{},
                                               std::exchange(outgoing_, nullptr),
                                               is_migration_requested_));
}

void worker::receive_actors(const migrated_actors& actors) noexcept {
  if (actors.were_requested) {
    has_requested_work_ = false;
  } else {
    inbox->count_arrival();
  }
  last_number_ = next_number_;  // the numbers of an actor's children must keep growing
  cell* first = actors.first;
  for (cell* actor = first; actor != nullptr; actor = actor->run_next) {
    CASTY_ASSERT(load(actor->owner) == migrating_to(*inbox),
                 "senders use the new inbox before the actor arrives");
    attach_timers(*this, actor);
    if (!actors.were_requested) {
      giveaways_.note_joined(actor_key_of(handle_of(actor)), now);
    }
    if (actor->parent == nullptr) {
      link_sibling(actor, first_top);
    } else if (is_on_other_worker(actor->parent)) {
      ++migrated_in;
    } else {
      take_from_migrated(actor->parent, actor);
      link_sibling(actor, actor->parent->rare->first_child);
      actor->flags &= static_cast<std::uint16_t>(~migrated);
    }
    __atomic_store_n(&actor->owner, arriving_at(*inbox), __ATOMIC_RELEASE);
  }
  deliver_early_messages();
  while (first != nullptr) {
    cell* actor = std::exchange(first, first->run_next);
    actor->flags &= static_cast<std::uint16_t>(~unadopted);
    if (shutting_down) {
      actor->flags |= stop_requested;
    }
    __atomic_store_n(&actor->owner, inbox, __ATOMIC_RELEASE);
    if ((actor->flags & needs_attention) != 0 || !actor->mail.empty()) {
      schedule(actor);
    }
  }
}

// Delivers early messages for actors that have arrived. Callbacks that run meanwhile may send more
// messages to them, which come after these. A message for an actor that is to stop becomes a dead
// letter in the actor's last turn, not here. So it causes no callback, and the loop ends.
void worker::deliver_early_messages() noexcept {
  for (bool any = true; any;) {
    any = false;
    envelope_queue waited = std::exchange(early_messages_, envelope_queue());
    // Messages for another migration go back first, so that a callback's cannot overtake them.
    envelope_queue due;
    while (!waited.empty()) {
      envelope* message = waited.pop();
      (load(message->actor->owner) == migrating_to(*inbox) ? early_messages_ : due).push(message);
    }
    while (!due.empty()) {
      envelope* message = due.pop();
      cell* actor = message->actor;
      any = true;
      const bool is_counted = (message->flags & envelope::has_permit) != 0 &&
                              (actor->flags & (bounded | ending)) == bounded;
      if (message->kind == envelope_kind::message && !is_counted &&
          load(actor->generation) == message->generation) {
        ++arrived;
        actor->mail.push(message);
      } else {
        deliver(message);
      }
    }
  }
}

// Keeps a message that this thread has sent to an actor on its way to this worker, after the
// messages of other threads. In the inbox, later messages could overtake it once the actor is here.
// A message for another incarnation need not wait.
void worker::keep_early_message(envelope* message) noexcept {
  message->flags &= travelling_flags;
  if (load(message->actor->generation) == message->generation) {
    early_messages_.push(message);
  } else {
    deliver(message);
  }
}

void worker::take_from_migrated(cell* parent, cell* child) noexcept {
  std::vector<actor_handle>& children = parent->rare->migrated_children;
  const std::uint32_t position = child->next_sibling;
  children[position] = children.back();
  children[position].actor->next_sibling = position;
  children.pop_back();
}

void worker::forget_migrated(cell* parent, cell* child) noexcept {
  const actor_handle ended = parent->rare->migrated_children[child->next_sibling];
  take_from_migrated(parent, child);
  if (child->operations != &leaked_state) [[likely]] {
    free_cell(child);
  }
  child_is_gone(parent, ended);
}

// Frees the cell of an actor that has stopped. For a migrated actor, the worker of its parent does
// so, because the parent lists the cell.
void worker::release_cell(cell* actor) noexcept {
  if ((actor->flags & migrated) != 0) {
    post(make_system_message<migrated_child_end>(system_message::migrated_child_ended,
                                                 handle_of(actor->parent), actor));
  } else if (actor->operations != &leaked_state) [[likely]] {
    free_cell(actor);
  }
}

}  // namespace casty::detail
