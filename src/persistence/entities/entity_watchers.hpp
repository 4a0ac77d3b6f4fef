/// @file
/// The watchers of one entity. Each gets one notice, and then asks and registers again.
#pragma once

#include <cstddef>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/persistence/watched.hpp"

namespace casty::detail {

/// Nothing is stored. A watcher repeats its registration every 5 s, which covers failovers.
///
/// @thread  The thread of the actor.
class entity_watchers {
 public:
  static constexpr std::size_t watchers_max = 1000;
  static constexpr duration lifetime = duration::seconds(15);

  void add(const actor_ref<entity_changed>& watcher, duration now) {
    std::erase_if(entries_, [&](const entry& each) {
      return each.watcher == watcher || each.expires_at <= now;
    });
    if (entries_.size() < watchers_max) {
      entries_.push_back({watcher, now + lifetime});
    }
  }

  void notify(duration now) const {
    for (const entry& each : entries_) {
      if (each.expires_at > now) {
        each.watcher.tell(entity_changed{});
      }
    }
  }

 private:
  struct entry {
    actor_ref<entity_changed> watcher;
    duration expires_at;
  };

  std::vector<entry> entries_;
};

}  // namespace casty::detail
