/// @file
/// The actors that take part in a migration. migration.cpp describes its steps.
#pragma once

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <span>
#include <vector>

#include "runtime/state/worker.hpp"

namespace casty::detail {

/// Whether the actor is alive, and belongs to the worker of this thread.
[[nodiscard]] inline bool lives_here(actor_key actor) noexcept {
  return __atomic_load_n(&actor.actor->owner, __ATOMIC_ACQUIRE) == current_inbox &&
         load(actor.actor->generation) == actor.generation;
}
/// Only for an actor that `lives_here`.
[[nodiscard]] bool may_leave(const cell* actor) noexcept;

/// Actors that leave their worker together. Each of them `may_leave`.
class leaving_actors {
 public:
  void add(cell* actor) {
    if (leaves_.try_emplace(actor, true).second) {
      actors_.push_back(actor);
    }
  }
  /// The actor does not follow its parent.
  void keep_unless_added(const cell* actor) { leaves_.try_emplace(actor, false); }

  /// A sample sees few of the children of a busy parent, such as the entities of a shard.
  void add_idle_children() {
    for (std::size_t at = 0; at < actors_.size(); ++at) {
      const rare_data* const rare = actors_[at]->rare;
      if (rare == nullptr) {
        continue;
      }
      for (std::uint32_t next = rare->first_child; next != 0 && children_left_ != 0;
           next = cell_at(next)->next_sibling) {
        add_if_idle(handle_of(cell_at(next)));
      }
      const std::span migrated_children(rare->migrated_children);
      for (const actor_handle& child :
           migrated_children.first(std::min(migrated_children.size(), children_left_))) {
        add_if_idle(child);
      }
    }
  }

  [[nodiscard]] bool contains(const cell* actor) const noexcept {
    const auto found = leaves_.find(actor);
    return found != leaves_.end() && found->second;
  }
  [[nodiscard]] std::span<cell* const> all() const noexcept { return actors_; }

 private:
  void add_if_idle(const actor_handle& child) {
    --children_left_;
    if (lives_here(actor_key_of(child)) && (child.actor->flags & scheduled) == 0 &&
        may_leave(child.actor)) {
      add(child.actor);
    }
  }

  std::size_t children_left_ = 4096;  // bounds the time of one migration
  std::vector<cell*> actors_;
  boost::unordered_flat_map<const cell*, bool> leaves_;
};

}  // namespace casty::detail
