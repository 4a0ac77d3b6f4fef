#include "runtime/actor/lost_work.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "casty/runtime/context.hpp"
#include "runtime/actor/timers.hpp"
#include "runtime/messaging/limited_log.hpp"

namespace casty::detail {

work_baseline::work_baseline(const cell* actor) noexcept
    : last_timer_(worker::current()->last_timer),
      children_(actor->rare == nullptr ? 0 : actor->rare->children) {}

void work_baseline::note_new_work(const cell* actor, interceptor& strategy) const {
  const rare_data& rare = *actor->rare;
  const std::uint64_t newest_timer = worker::current()->last_timer;
  if (newest_timer == last_timer_ && rare.children <= children_) {
    return;
  }
  strategy.history = std::make_unique<restart_history>();
  outer_work& work = strategy.history->of_setups;
  if (rare.timers != nullptr) {
    for (const auto& [key, timer] : rare.timers->by_key) {
      if (timer->serial > last_timer_ && timer->serial <= newest_timer) {
        work.timers.push_back(key);
      }
    }
  }
  for (const any_ref youngest : child_range(actor)) {
    if (children_ + work.children.size() >= rare.children) {
      break;
    }
    work.children.emplace_back(youngest);
  }
}

void find_lost_work(const cell* actor, restart_plan& plan) {
  for (const interceptor* each = plan.from; each != nullptr; each = each->outer) {
    if (each->history == nullptr) {
      continue;
    }
    const outer_work work = std::exchange(each->history->of_setups, {});
    for (const std::string& key : work.timers) {
      if (has_timer(actor, key)) {
        plan.lost.timers.push_back(key);
      }
    }
    for (const actor_handle& child : work.children) {
      if (load(child.actor->generation) == child.generation) {
        plan.lost.children.push_back(child);
      }
    }
  }
}

void report_lost_work(const cell* actor, const restart_plan& plan, std::size_t children_of_hooks) {
  std::string timers;
  for (const std::string& key : plan.lost.timers) {
    if (!has_timer(actor, key)) {
      timers.append(timers.empty() ? "" : ", ").append(key);
    }
  }
  const std::size_t children =
      plan.lost.children.size() - std::min(plan.lost.children.size(), children_of_hooks);
  if (timers.empty() && children == 0) {
    return;
  }
  system_services& system = worker::current()->system;
  log_limited(system, system.measures.lost_work_log, log_level::warning,
              "a restart has ended timers or children of a setup around the strategy, which does "
              "not run again; use behaviors::state to keep them, or move the setup into supervise",
              {{"timers", timers}, {"children", children}}, any_ref(handle_of(actor)).path());
}

}  // namespace casty::detail
