#include "runtime/system/ordered_stop.hpp"

#include <algorithm>
#include <map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "runtime/actor/death_watch.hpp"
#include "runtime/actor/entity_markers.hpp"
#include "runtime/system/accepted_work.hpp"

namespace casty::detail {

namespace {

// The wait for each step, after an actor has turned out not to rest.
constexpr duration restless_wait = duration::milliseconds(50);

[[nodiscard]] bool has_stop_hook(const cell& actor) noexcept {
  if (actor.rare == nullptr) {
    return false;
  }
  for (const interceptor* each = actor.rare->interceptors; each != nullptr; each = each->outer) {
    if (interceptor_of(each->behavior)->hook != nullptr && !each->is_replaced) {
      return true;
    }
  }
  return actor.rare->states != nullptr && !actor.rare->states->exit_actions.empty();
}

// The actors with hooks, and their ancestors.
class hooked_families {
 public:
  using siblings = std::map<std::uint64_t, actor_handle>;  // by number, so the oldest one first

  // The ancestors of a living actor live, and any thread may read these fields.
  void add(const cell* actor) {
    for (; actor != nullptr; actor = load(actor->parent)) {
      if (!children_[load(actor->parent)].try_emplace(number_of(actor), handle_of(actor)).second) {
        return;
      }
    }
  }
  /// @param parent  Null for the top-level actors.
  [[nodiscard]] siblings take_children(const cell* parent) {
    auto found = children_.extract(parent);
    return found.empty() ? siblings() : std::move(found.mapped());
  }

 private:
  std::map<const cell*, siblings> children_;
};

void keep_children(worker& /*home*/, cell* parent, worker_call& /*call*/) {
  rare_data_of(parent).stops_children_later = true;
}

void release_children(worker& home, cell* parent, worker_call& /*call*/) {
  parent->rare->stops_children_later = false;
  if ((parent->flags & stopping) != 0) {
    home.stop_children(parent);
  } else {
    home.request_stop(parent);
  }
}

class ordered_stop {
 public:
  ordered_stop(engine& system, duration until) noexcept : system_(&system), until_(until) {}

  // Without recursion, because a family may be very deep.
  void stop_all(hooked_families& families, hooked_families::siblings top_level) {
    struct level {
      actor_handle parent;
      hooked_families::siblings left;
    };
    std::vector<level> levels{{{}, std::move(top_level)}};
    while (levels.size() > 1 || !levels.back().left.empty()) {
      if (levels.back().left.empty()) {
        end_family(levels.back().parent);
        levels.pop_back();
        continue;
      }
      hooked_families::siblings& left = levels.back().left;
      const actor_handle youngest = left.extract(std::prev(left.end())).mapped();
      hooked_families::siblings children = families.take_children(youngest.actor);
      if (children.empty()) {
        stop_alone(youngest);
      } else {
        post(make_system_message<worker_call>(system_message::call, youngest, &keep_children));
        begin_stop(youngest);
        levels.push_back({youngest, std::move(children)});
      }
    }
  }

 private:
  [[nodiscard]] duration time_left() const noexcept {
    return system_->is_killed ? duration() : until_ - std::min(until_, system_->now());
  }
  [[nodiscard]] bool wait_for_end(const actor_handle& actor, duration timeout) const {
    return timeout > duration() &&
           ask_access::make<future<terminated>>(watch_with_future(*system_, actor))
               .within(timeout)
               .wait()
               .has_value();
  }

  // Without a rest, the last messages of the younger actors may still be in the mailbox.
  void begin_stop(const actor_handle& actor) const {
    system_->termination.is_cut_short ? stop_behind_mailbox(actor) : request_stop(actor);
  }
  void stop_alone(const actor_handle& actor) {
    begin_stop(actor);
    if (system_->termination.is_cut_short &&
        !wait_for_end(actor, std::min(time_left(), restless_wait))) {
      request_stop(actor);
    }
    finish_stop(actor);
  }
  void end_family(const actor_handle& parent) {
    post(make_system_message<worker_call>(system_message::call, parent, &release_children));
    finish_stop(parent);
  }
  // Each wait leaves half of the time to the other actors.
  void finish_stop(const actor_handle& actor) {
    const auto half = [this] { return duration::nanoseconds(time_left().count() / 2); };
    const bool has_stopped = wait_for_end(actor, half());
    const duration wait = is_restless_ ? std::min(half(), restless_wait) : half();
    is_restless_ =
        !has_stopped || wait_for_program(*system_, system_->now() + wait, until_) == rest::none;
    if (is_restless_) {
      system_->termination.is_cut_short = true;
    }
  }

  engine* system_;
  duration until_;
  bool is_restless_ = system_->termination.is_cut_short;
};

}  // namespace

bool stop_in_order(engine& system, std::uint64_t older_ones, duration until) {
  if (!system.termination.has_stop_hooks || system.is_killed) {
    return false;
  }
  hooked_families families;
  std::unordered_set<const cell*> top_level_of_program;
  const duration half = duration::nanoseconds((until - system.now()).count() / 2);
  const std::vector<worker*> locals = system.locals->attended_workers();
  const bool is_complete = visit_program(system, locals, system.now() + half,
                                         [&](const cell& actor, std::uint64_t /*mailbox*/) {
                                           if (actor.parent == nullptr && actor.rare != nullptr) {
                                             top_level_of_program.insert(&actor);
                                           }
                                           if (has_stop_hook(actor)) {
                                             families.add(&actor);
                                           }
                                         });
  if (!is_complete) {
    system.termination.is_cut_short = true;
  }
  hooked_families::siblings top_level = families.take_children(nullptr);
  // A visit also finds the children of entities, if they have threads of their own.
  std::erase_if(top_level, [&](const auto& each) {
    return each.first <= older_ones || !top_level_of_program.contains(each.second.actor);
  });
  const bool has_actors = !top_level.empty();
  ordered_stop(system, until).stop_all(families, std::move(top_level));
  return has_actors;
}

}  // namespace casty::detail
