// Supervision of actors that fail: decisions, restarts, escalation.
#include <algorithm>
#include <utility>

#include "casty/runtime/detail/stash.hpp"
#include "runtime/actor/death_watch.hpp"
#include "runtime/actor/interceptors.hpp"
#include "runtime/actor/spans.hpp"
#include "runtime/actor/states.hpp"
#include "runtime/actor/timers.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/dead_letters.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/messaging/stashed_results.hpp"
#include "runtime/services/effect_sink.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// Counts a restart. False if there were too many within the strategy's window.
bool counts_restart(restart_history& history, const supervision& strategy, std::int64_t now) {
  const std::int64_t since = (duration::nanoseconds(now) - strategy.within).count();
  std::erase_if(history.restarts, [since](std::int64_t time) { return time <= since; });
  if (strategy.max_restarts == UINT32_MAX) {
    return true;  // no limit: the times are not needed
  }
  if (history.restarts.size() >= strategy.max_restarts) {
    return false;
  }
  history.restarts.push_back(now);
  return true;
}

// Returns the delay before the next restart, and counts this restart for the delay after it.
duration next_delay(restart_history& history, const restart_backoff& backoff,
                    random& generator) noexcept {
  if (backoff.min.count() <= 0) {
    return {};
  }
  const double most = static_cast<double>(std::max(backoff.min, backoff.max).count());
  double wait = static_cast<double>(backoff.min.count());
  for (std::uint32_t each = 0; each < history.streak && wait < most; ++each) {
    wait *= 2;
  }
  ++history.streak;
  constexpr double all_numbers = 18446744073709551616.0;
  const double part = static_cast<double>(generator.next()) / all_numbers;
  wait = std::min(wait, most) * (1 + std::clamp(backoff.jitter, 0.0, 1.0) * part);
  return duration::nanoseconds(static_cast<std::int64_t>(std::min(wait, 9e18)));
}

// True for a strategy from the configuration, if the code has a strategy, too: code has precedence.
bool is_overruled(const cell* actor, const supervision& strategy) noexcept {
  return strategy.as_configured && !strategy_of(*supervising_interceptor(actor))->as_configured;
}

// The interceptor at which an actor without a strategy restarts on its own request: the outermost
// setup.
interceptor* outermost_setup(const cell* actor) noexcept {
  interceptor* found = nullptr;
  for (interceptor* each = actor->rare == nullptr ? nullptr : actor->rare->interceptors;
       each != nullptr; each = each->outer) {
    found = interceptor_of(each->behavior)->repeatable && !each->is_replaced ? each : found;
  }
  return found;
}

directive ask_decider(const supervision& strategy, const std::exception_ptr& failure,
                      const log_sink& log) noexcept {
  try {
    return strategy.decider(failure);
  } catch (...) {
    log.write_exception("the decider of a supervision strategy threw, the actor stops",
                        std::current_exception());
    return directive::stop;
  }
}

// The innermost interceptor with an all-for-one strategy; null if there is none.
interceptor* group_interceptor(const cell* actor) noexcept {
  interceptor* each = actor->rare == nullptr ? nullptr : actor->rare->interceptors;
  while (each != nullptr && (strategy_of(*each) == nullptr || !strategy_of(*each)->all_for_one)) {
    each = each->outer;
  }
  return each;
}

// True if an actor that has not started will have an all-for-one strategy. Strategies inside a
// setup are not known yet.
bool will_have_group_strategy(const cell* actor) noexcept {
  if (actor->rare == nullptr || !actor->rare->initial.has_value()) {
    return false;
  }
  const behavior_base* each = &*actor->rare->initial;
  while (const interceptor_operations* layer = each == nullptr ? nullptr : interceptor_of(*each)) {
    if (layer->strategy != nullptr && layer->strategy(each->slot())->all_for_one) {
      return true;
    }
    each = layer->inner == nullptr ? nullptr : layer->inner(each->slot());
  }
  return false;
}

constexpr unsigned failed_starts_counted_max = 100;

// Counts the failed starts of an entity. True if this failure is one.
bool counts_failed_start(cell* actor, const std::exception_ptr& failure) noexcept {
  rare_data* const rare = actor->rare;
  if (rare == nullptr || rare->token == nullptr) {
    return false;
  }
  const bool is_starting = actor->operations == nullptr || rare->is_recovering;
  rare->failed_starts =
      is_starting
          ? static_cast<std::uint8_t>(std::min(rare->failed_starts + 1U, failed_starts_counted_max))
          : 0;
  if (is_starting) {
    note_start_failure(handle_of(actor), failure);
  }
  return is_starting;
}

void report_entity_end(const cell* actor, entity_end reason) noexcept {
  if (const rare_data& rare = *actor->rare; rare.token != nullptr) {
    rare.token->host->entity_stops(handle_of(actor), reason, rare.failed_starts);
  }
}

// Ends an entity of a shard whose recovery has met data that it cannot read.
bool ends_as_unreadable(cell* actor) noexcept {
  if (actor->rare == nullptr || !std::exchange(actor->rare->is_unreadable, false)) {
    return false;
  }
  bool is_entity = false;
  for (interceptor* each = actor->rare->interceptors; each != nullptr; each = each->outer) {
    is_entity = strategy_of(*each) != nullptr && strategy_of(*each)->is_entity_default;
  }
  if (is_entity) {
    std::uint8_t& failed_starts = actor->rare->failed_starts;
    failed_starts = static_cast<std::uint8_t>(
        std::clamp<unsigned>(failed_starts + 1U, failed_starts_max, failed_starts_counted_max));
    actor->rare->stop_reason = dead_letter_reason::unreadable;
    report_entity_end(actor, entity_end::unreadable);
    actor->flags |= stop_requested;
  }
  return is_entity;
}

void record_failure(system_services& system, const cell* actor, const envelope* message,
                    const std::exception_ptr& failure) {
  const message_operations* const type = message == nullptr ? nullptr : message->operations;
  system.measures.failures[label_of_message(type)].fetch_add(1, std::memory_order_relaxed);
  if (!system.measures.is_observed.load(std::memory_order_relaxed)) {
    return;
  }
  const std::int64_t now = system.now().count();
  const std::string path = shown_path_of(system, handle_of(actor));
  const std::string reason = text_of_exception(failure);
  system.measures.actor_failures.add(now, path, std::string(type == nullptr ? "" : type->name),
                                     reason);
  if (actor->rare != nullptr && actor->rare->token != nullptr && actor->parent != nullptr) {
    const std::string shard = path_text_of(handle_of(actor->parent));  // "/user/accounts:70"
    const std::size_t name_at = shard.rfind('/') + 1;
    system.measures.failing_entities.add(now, shard.substr(name_at, shard.rfind(':') - name_at),
                                         path + ": " + reason);
  }
}

// The outermost strategy of an entity resumes after an outage, which its node logs once.
void log_resume(system_services& system, cell* actor, const interceptor& strategy,
                const std::exception_ptr& failure) noexcept {
  if (actor->rare->token == nullptr || strategy.outer != nullptr) {
    log_limited_exception(system, "actor failed, it resumes", failure,
                          any_ref(handle_of(actor)).path());
  }
}

// A restart would not bring back the failed child of a state or setup outside of the strategy.
[[nodiscard]] bool is_child_outside(const cell* actor, const interceptor& strategy,
                                    work_stamp child) noexcept {
  return child != 0 && !work_inside(actor, &strategy).includes(child);
}

[[nodiscard]] bool has_ending_children(const rare_data& rare) noexcept {
  return rare.states == nullptr ? rare.children != 0 : rare.states->ending_children != 0;
}

}  // namespace

void worker::stop_without_lease(cell* entity) noexcept {
  report_entity_end(entity, entity_end::no_lease);
  entity->flags |= stop_requested;
}

void worker::fail(cell* actor, envelope* message, const std::exception_ptr& failure,
                  work_stamp child) noexcept {
  record_failure(system, actor, message, failure);
  fail_span(actor, failure);
  origin.kind = work_kind::none;
  if (actor->rare != nullptr) {
    ++actor->rare->failures;
    if ((actor->flags & waiting) == 0) {
      end_handler(actor);
    }
  }
  if (message != nullptr) {
    const reason_scope explained(text_of_exception(failure));
    const accepted_drop of_storage(system.is_terminating && is_storage_failure(failure));
    to_dead_letters(message, dead_letter_reason::failed);
  }
  if (effect_sink* sink = sink_of(system, handle_of(actor))) {
    sink->on_failure(failure);
  }
  if ((actor->flags & ending) != 0) {
    system.log.write_exception("actor failed while it stopped", failure,
                               any_ref(handle_of(actor)).path());
  } else if (ends_as_unreadable(actor)) {
    actor->rare->failure = failure;
    system.log.write_exception("entity cannot be read, its messages fail", failure,
                               any_ref(handle_of(actor)).path());
  } else {
    decide(actor, failure, child);
  }
}

// Applies the strategies, from the innermost to the outermost. If a strategy escalates, or has
// restarted the actor too often, the next one decides.
void worker::decide(cell* actor, const std::exception_ptr& failure, work_stamp child) noexcept {
  const actor_path path = any_ref(handle_of(actor)).path();
  bool escalates = false;
  bool together = false;
  bool is_at_limit = false;
  const bool is_failed_start = counts_failed_start(actor, failure);
  const char* text = "actor failed, it stops";
  for (interceptor* interceptor = actor->rare == nullptr ? nullptr : actor->rare->interceptors;
       interceptor != nullptr; interceptor = interceptor->outer) {
    const supervision* strategy = strategy_of(*interceptor);
    if (strategy == nullptr || is_overruled(actor, *strategy)) {
      continue;
    }
    if (strategy->is_entity_default && is_at_limit && !escalates) {
      report_entity_end(actor, entity_end::restart_limit);
      break;
    }
    if (strategy->is_entity_default && actor->rare->failed_starts >= failed_starts_max) {
      report_entity_end(actor, entity_end::cannot_start);
      text = "entity cannot start, its messages fail";
      escalates = false;
      break;
    }
    switch (ask_decider(*strategy, failure, system.log)) {
      case directive::resume:
        if (actor->operations != nullptr && actor->rare->restart == nullptr) {
          log_resume(system, actor, *interceptor, failure);
          unstash_for_resume(actor);
          return;
        }
        escalates = false;
        interceptor = nullptr;
        break;
      case directive::restart:
        escalates = false;
        if (is_child_outside(actor, *interceptor, child)) {
          break;
        }
        if (plan_restart(actor, *interceptor, failure)) {
          // One bad request must not make the good ones time out.
          actor->rare->restart->ends_for_ask = strategy->is_entity_default && !is_failed_start;
          log_limited_exception(system, "actor failed, it restarts", failure, path);
          return;
        }
        text = "actor failed too often, it stops";
        is_at_limit = true;
        together = together || strategy->all_for_one;
        break;
      case directive::stop:
        together = together || strategy->all_for_one;
        escalates = false;
        interceptor = nullptr;
        break;
      case directive::escalate:
        escalates = true;
        break;
    }
    if (interceptor == nullptr) {
      break;
    }
  }
  if (is_failed_start) {
    actor->rare->stop_reason = dead_letter_reason::start_failed;
  }
  stop_failed(actor, failure, text, escalates, together);
}

void worker::stop_failed(cell* actor, const std::exception_ptr& failure, std::string_view text,
                         bool escalates, bool together) noexcept {
  rare_data_of(actor).failure = failure;
  if (escalates && actor->parent != nullptr) {
    text = "actor failed, it stops and escalates to its parent";
    escalate(actor, failure);
  } else if (together) {
    apply_to_siblings(actor, {true, failure, {}});
  }
  system.log.write_exception(text, failure, any_ref(handle_of(actor)).path());
  actor->flags |= stop_requested;
}

// Plans a restart. False if there were too many.
bool worker::plan_restart(cell* actor, interceptor& interceptor,
                          const std::exception_ptr& failure) {
  const supervision& strategy = *strategy_of(interceptor);
  const std::int64_t failed_at = system.now().count();
  if (interceptor.history == nullptr) {
    interceptor.history = std::make_unique<restart_history>();
  }
  restart_history& history = *interceptor.history;
  if (!counts_restart(history, strategy, failed_at)) {
    return false;
  }
  if (duration::nanoseconds(failed_at) - duration::nanoseconds(history.last_restart) >=
      strategy.backoff.reset_after) {
    history.streak = 0;
  }
  auto plan = std::make_unique<restart_plan>();
  plan->from = &interceptor;
  plan->failure = failure;
  plan->delay = next_delay(history, strategy.backoff, *system.platform.random);
  history.last_restart = (duration::nanoseconds(failed_at) + plan->delay).count();
  if (strategy.all_for_one) {
    apply_to_siblings(actor, {false, failure, plan->delay});
  }
  actor->rare->restart = std::move(plan);
  actor->flags |= restart_requested;
  return true;
}

// Applies the decision about a failed actor to its siblings. The worker of the parent knows them.
void worker::apply_to_siblings(cell* actor, const sibling_action& action) {
  if (actor->parent == nullptr) {
    return;
  }
  if (!is_on_other_worker(actor->parent)) {
    apply_to_children(actor->parent, actor, action);
  } else if ((actor->flags & migrated) != 0) {
    post(make_system_message<group_failure>(system_message::group_failed, handle_of(actor->parent),
                                            actor, action));
  }
}

// Children that have migrated get a message, because only their own workers know whether they
// belong to the group.
void worker::apply_to_children(cell* parent, const cell* failed_child,
                               const sibling_action& action) {
  for (std::uint32_t next = parent->rare->first_child; next != 0;) {
    cell* child = cell_at(next);
    next = child->next_sibling;
    if (child != failed_child) {
      take_sibling_action(child, action);
    }
  }
  for (const actor_handle& child : parent->rare->migrated_children) {
    if (child.actor != failed_child) {
      post(make_system_message<sibling_action>(system_message::apply_to_siblings, child, action));
    }
  }
}

// Does nothing if the actor does not belong to the group.
void worker::take_sibling_action(cell* actor, const sibling_action& action) {
  if ((actor->flags & (ending | gone)) != 0) {
    return;
  }
  interceptor* interceptor = group_interceptor(actor);
  if (action.stops) {
    if (interceptor != nullptr || will_have_group_strategy(actor)) {
      actor->rare->failure = action.failure;
      request_stop(actor);
    }
    return;
  }
  if (interceptor == nullptr || (actor->flags & (restarting | restart_requested)) != 0) {
    return;
  }
  actor->rare->restart = std::make_unique<restart_plan>();
  actor->rare->restart->from = interceptor;
  actor->rare->restart->failure = action.failure;
  actor->rare->restart->delay = action.delay;
  actor->flags |= restart_requested;
  schedule(actor);
}

void worker::escalate(cell* actor, const std::exception_ptr& failure) noexcept {
  const child_failure escalated{failure, handle_of(actor)};
  if (is_on_other_worker(actor->parent)) {
    post(make_system_message<child_failure>(system_message::child_failed, handle_of(actor->parent),
                                            escalated));
  } else {
    take_failure(actor->parent, escalated);
  }
}

// If the child would outlast a restart that is under way, its failure follows that restart.
void worker::take_failure(cell* parent, const child_failure& escalated) noexcept {
  if ((parent->flags & (ending | gone)) != 0) {
    return;
  }
  rare_data& rare = rare_data_of(parent);
  const work_stamp child = rare.states == nullptr ? 0 : stamp_of_child(parent, escalated.child);
  const bool restarts = (parent->flags & (restarting | restart_requested)) != 0;
  if (restarts && work_inside(parent, rare.restart->from).includes(child)) {
    return;
  }
  if (rare.escalated == nullptr) {
    rare.escalated = std::make_unique<std::list<child_escalation>>();
  }
  rare.escalated->push_back({escalated.failure, child});
  if (!restarts) {
    parent->flags |= child_failed;
    schedule(parent);
  }
}

void worker::raise_escalation(cell* actor) noexcept {
  std::list<child_escalation>& failures = *actor->rare->escalated;
  const child_escalation first = failures.front();
  failures.pop_front();
  if (failures.empty()) {
    actor->flags &= static_cast<std::uint16_t>(~child_failed);
  }
  fail(actor, nullptr, first.failure, first.stamp);
}

// Handles `behaviors::restart`. The restart counts like a restart after a failure, but no decider
// is called.
void worker::restart_on_request(cell* actor) noexcept {
  if (interceptor* supervising = supervising_interceptor(actor)) {
    bool together = false;
    const interceptor* const innermost = supervising;
    for (; supervising != nullptr; supervising = supervising->outer) {
      const supervision* strategy = strategy_of(*supervising);
      if (strategy == nullptr || is_overruled(actor, *strategy)) {
        continue;
      }
      if (strategy->is_entity_default && supervising != innermost) {
        report_entity_end(actor, entity_end::restart_limit);
        break;
      }
      if (plan_restart(actor, *supervising, nullptr)) {
        return;
      }
      together = together || strategy->all_for_one;
    }
    actor->rare->failure =
        std::make_exception_ptr(error(errc::not_restartable, "the actor has restarted too often"));
    if (together) {
      apply_to_siblings(actor, {true, actor->rare->failure, {}});
    }
    system.log.write(log_level::error, "actor restarted too often, it stops", {},
                     any_ref(handle_of(actor)).path());
    actor->flags |= stop_requested;
    return;
  }
  if (interceptor* setup = outermost_setup(actor)) {
    actor->rare->restart = std::make_unique<restart_plan>();
    actor->rare->restart->from = setup;
    actor->flags |= restart_requested;
    return;
  }
  fail(actor, nullptr,
       std::make_exception_ptr(error(errc::not_restartable,
                                     "wrap the behavior in behaviors::supervise or in a setup")));
}

// Ends everything that belongs to one incarnation: timers, piped asks, watches of children. The
// mailbox is kept, and the other stashed messages go back to it.
void worker::end_incarnation(cell* actor) noexcept {
  rare_data& rare = *actor->rare;
  rare.request.reset();  // the next incarnation may not be event-sourced
  const ending_work ending = work_inside(actor, rare.restart->from);
  drop_stashed_work(actor, ending);
  if (rare.states != nullptr) {
    end_work_for_restart(actor, ending);
  } else {
    do {
      cancel_timers(actor);
      abandon_piped(actor);
      // The destructors of messages and mappers may have started something again.
    } while (rare.timers != nullptr || rare.piped != nullptr);
    unwatch_children(actor);
  }
  rare.journal.is_open = false;
  unstash_for_restart(actor);
}

void worker::begin_restart(cell* actor) noexcept {
  rare_data& rare = *actor->rare;
  actor->flags &= static_cast<std::uint16_t>(~(restart_requested | child_failed));
  actor->flags |= restarting;
  ++stats.restarts;
  if (rare.escalated != nullptr) {
    const ending_work ending = work_inside(actor, rare.restart->from);
    std::erase_if(*rare.escalated, [&](const auto& each) { return ending.includes(each.stamp); });
  }
  drop_waiting(actor, dead_letter_reason::restarted);
  end_incarnation(actor);
  if (rare.states == nullptr) {
    stop_children(actor);
  }
  if (!has_ending_children(rare)) {
    schedule(actor);
  }
}

// Completes a restart. False while the actor waits for its children, or for the delay. Hooks and
// destructors may use the context of the old incarnation; what they start ends with it.
bool worker::end_restart(cell* actor) {
  rare_data& rare = *actor->rare;
  if (has_ending_children(rare) || timer_wheel::is_set(rare.restart->wakes)) {
    return false;
  }
  if (rare.states != nullptr) {
    if (const std::exception_ptr failure = exit_states_inside(actor, rare.restart->from)) {
      system.log.write_exception("an exit action failed while the actor restarted", failure,
                                 any_ref(handle_of(actor)).path());
    }
    if (has_ending_children(rare)) {
      return false;
    }
  }
  if (actor->operations != nullptr) {
    try {
      run_hooks(actor, hook_moment::pre_restart, rare.restart->failure);
    } catch (...) {
      destroy_behavior(actor);
      throw;
    }
    destroy_behavior(actor);
    end_incarnation(actor);
    if (has_ending_children(rare)) {
      return false;
    }
  }
  if (rare.restart->delay.count() > 0 && !rare.restart->waited &&
      !(rare.restart->ends_for_ask && actor->mail.has_any_with(envelope::of_ask))) {
    rare.restart->waited = true;
    rare.restart->wakes.actor = actor;
    rare.restart->wakes.due = (system.now() + rare.restart->delay).count();
    rare.restart->wakes.on_expired = [](worker& worker, worker_timer& expired) noexcept {
      worker.schedule(expired.actor);
    };
    timers.set(rare.restart->wakes);
    stop_in_back_off(actor);
    return false;
  }
  if (!rare.restart->has_left) {
    rare.restart->has_left = true;
    rare.restart->started = leave_to(actor, rare.restart->from);
    end_incarnation(actor);
    if (has_ending_children(rare)) {
      return false;
    }
  }
  begin_incarnation(actor);
  return true;
}

// The plan stays until the restart is complete, because `decide` refuses to resume a restarting
// actor.
void worker::begin_incarnation(cell* actor) {
  rare_data& rare = *actor->rare;
  actor->flags &= static_cast<std::uint16_t>(~restarting);
  if (effect_sink* sink = sink_of(system, handle_of(actor))) {
    sink->on_restart();
  }
  enter_again(actor, rare.restart->from, rare.restart->started);
  if (!std::exchange(rare.begun, true)) {
    announce_start(actor);
  }
  run_hooks(actor, hook_moment::post_restart, rare.restart->failure);
  const std::unique_ptr<restart_plan> plan = std::move(rare.restart);
  if (!system.events.empty()) {
    const actor_restarted event{any_ref(handle_of(actor)), plan->failure};
    publish(&system, type_key_of<actor_restarted>, &event);
  }
  if (rare.escalated != nullptr && !rare.escalated->empty()) {
    actor->flags |= child_failed;
  }
}

}  // namespace casty::detail
