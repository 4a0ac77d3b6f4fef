/// @file
/// Records which state owns the timers, pipes, watches and children of an actor: its work.
///
/// The states of an actor form a stack, so each one owns the work of a span of time. An actor with
/// a state therefore counts its steps, and all work gets the count of its start as a stamp. Other
/// actors count nothing, and their work has the stamp 0. See docs/decisions/0145-states.md.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "casty/core/detail/shared_function.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

using work_stamp = std::uint64_t;
inline constexpr work_stamp no_stamp = UINT64_MAX;
/// For stamps that share a word with a flag.
inline constexpr work_stamp stamp_mask = (work_stamp{1} << 56U) - 1;

enum class work_kind : std::uint8_t { none, timer, receive_timeout, pipe, watch, child };

/// The work that ends with a state, or at a restart. By default, that is all work.
struct ending_work {
  struct span {
    work_stamp first;
    work_stamp end;
  };

  [[nodiscard]] bool includes(work_stamp stamp) const noexcept {
    return std::ranges::none_of(
        kept, [stamp](const span& each) { return each.first <= stamp && stamp < each.end; });
  }
  /// No older work ends.
  [[nodiscard]] work_stamp oldest() const noexcept {
    return !kept.empty() && kept.front().first == 0 ? kept.front().end : 0;
  }
  /// A restart keeps the watches of actors that do not stop with it, unless a state owns them.
  [[nodiscard]] bool includes_watch(work_stamp stamp, bool is_of_ending_child) const noexcept {
    return includes(stamp) && (is_of_ending_child || stamp >= first_of_states);
  }

  std::vector<span> kept = {};
  work_stamp first_of_states = no_stamp;  // that end
};

/// A `behaviors::state` that has begun, and has not ended yet.
struct state_scope {
  interceptor* layer;
  work_stamp first;
  work_stamp first_supervised = no_stamp;  // a strategy inside the state has begun
  bool is_of_spawn = false;                // the actor was spawned with this layer
  bool encloses = false;                   // it has a strategy or hooks, so it outlasts a behavior
  bool is_ending = false;                  // it waits for its children
};

struct identity_order {
  bool operator()(const ref_identity& left, const ref_identity& right) const noexcept {
    return left.compare(right) == std::strong_ordering::less;
  }
};

/// Actors whose stamp is not 0, so that the end of a state visits only its own ones.
class stamped_actors {
 public:
  void add(work_stamp stamp, const actor_handle& actor) {
    if (stamp != 0) {
      actors_.emplace(stamp, actor.actor, actor.generation);
    }
  }
  void remove(work_stamp stamp, const actor_handle& actor) noexcept {
    if (stamp != 0) {
      actors_.erase({stamp, actor.actor, actor.generation});
    }
  }
  [[nodiscard]] std::vector<actor_handle> since(work_stamp oldest) const {
    std::vector<actor_handle> found;
    for (auto each = actors_.lower_bound({oldest, nullptr, 0}); each != actors_.end(); ++each) {
      found.push_back({std::get<cell*>(*each), std::get<std::uint32_t>(*each), 0});
    }
    return found;
  }

 private:
  std::set<std::tuple<work_stamp, cell*, std::uint32_t>> actors_;
};

/// The states of an actor. It exists from the first one on.
///
/// @thread  The worker of the actor.
struct actor_states {
  struct exit_action {
    work_stamp stamp;
    shared_function<void()> call;
  };
  struct child {
    work_stamp stamp = 0;
    bool is_ending = false;
  };
  /// A behavior that a handler has returned, and that begins when the old state has ended.
  struct next_behavior {
    behavior_base rest;           // the layers that were not entered yet
    const interceptor* previous;  // the innermost layer from before the handler's result
  };

  /// Adds the child if it is new.
  child& set_stamp(const actor_handle& of_child, work_stamp stamp);

  /// Only the current handler starts work with this stamp.
  work_stamp current = 0;
  /// The stamp of the last handler that has returned a behavior. Entering that advances `current`.
  work_stamp of_transition = 0;
  // They spare a transition the search among the work of enclosing states.
  work_stamp newest_timer = 0;
  work_stamp newest_watch = 0;
  work_stamp newest_child = 0;

  std::vector<state_scope> scopes;  // the outermost one first
  std::vector<exit_action> exit_actions;
  std::map<ref_identity, child, identity_order> children;  // without those from before the states
  stamped_actors children_by_stamp;
  std::size_t ending_children = 0;
  std::optional<next_behavior> next;
};

[[nodiscard]] inline actor_states* states_of(const cell* actor) noexcept {
  return actor->rare == nullptr ? nullptr : actor->rare->states.get();
}

/// Returns the stamp for new work of the running actor.
[[nodiscard]] inline work_stamp stamp_new_work(cell* actor, work_kind kind) noexcept {
  actor_states* const states = states_of(actor);
  if (states == nullptr) [[likely]] {
    return 0;
  }
  if (kind != work_kind::pipe) {
    (kind == work_kind::watch   ? states->newest_watch
     : kind == work_kind::child ? states->newest_child
                                : states->newest_timer) = states->current;
  }
  actor->flags |= yielding;  // the end of the turn advances `current`
  return states->current;
}

/// Returns the stamp for work that the current handler continues. If that handler leaves the state
/// of the work, the work outlasts it, like new work.
[[nodiscard]] inline work_stamp renew_stamp(cell* actor, work_kind kind,
                                            work_stamp stamp) noexcept {
  const actor_states* const states = states_of(actor);
  const bool may_end = states != nullptr && !states->scopes.empty() &&
                       !states->scopes.back().encloses && stamp >= states->scopes.back().first;
  return may_end ? stamp_new_work(actor, kind) : stamp;
}

struct stashed_result;

/// The timer, pipe or watch that has made a message.
struct work_origin {
  work_kind kind = work_kind::none;
  bool has_key = false;
  bool is_of_child = false;  // a watch
  work_stamp stamp = 0;
  const message_operations* type = nullptr;
  const stashed_result* stashed = nullptr;  // if the current handler has stashed this message
  actor_key watched = {};
  std::string key;

  void set(work_kind work, work_stamp started, const envelope* message) noexcept {
    kind = work;
    stamp = started;
    type = message->operations;
    stashed = nullptr;
  }
};

}  // namespace casty::detail
