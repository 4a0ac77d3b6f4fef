/// @file
/// The watchers of one entity. Each gets one notice, and then asks and registers again.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/persistence/watched.hpp"

namespace casty::detail {

/// Nothing is stored. A watcher repeats its registration every 5 s, which covers failovers.
///
/// After a change, all watchers ask for the same reply. Running the handler for each one would
/// leave no time for writes, so an entity with several watchers keeps its recent replies.
///
/// @thread  The thread of the actor.
class entity_watchers {
 public:
  static constexpr std::size_t watchers_max = 1000;
  static constexpr duration lifetime = duration::seconds(15);
  static constexpr std::size_t replies_max = 64;
  /// Limits the age of a reply whose handler reads something besides the state, such as a clock.
  static constexpr duration reply_lifetime = duration::seconds(1);

  void add(const actor_ref<entity_changed>& watcher, duration now) {
    std::erase_if(entries_, [&](const entry& each) {
      return each.watcher == watcher || each.expires_at <= now;
    });
    if (entries_.size() < watchers_max) {
      entries_.push_back({watcher, now + lifetime});
    }
    if (entries_.size() > 1) {
      shares_until_ = now + lifetime;
    }
  }

  void notify(duration now) {
    for (const entry& each : std::exchange(entries_, {})) {
      if (each.expires_at > now) {
        each.watcher.tell(entity_changed{});
      }
    }
  }

  [[nodiscard]] bool shares_replies(duration now) const noexcept { return now < shares_until_; }
  void drop_replies() noexcept { replies_.clear(); }

  /// See `shared_reply`.
  [[nodiscard]] std::shared_ptr<const void>* reply_for(std::string request, duration now) {
    if (now >= replies_expire_at_ || replies_.empty()) {
      replies_.clear();
      replies_expire_at_ = now + reply_lifetime;
    }
    const bool has_space = replies_.size() < replies_max || replies_.contains(request);
    return has_space ? &replies_[std::move(request)] : nullptr;
  }

 private:
  struct entry {
    actor_ref<entity_changed> watcher;
    duration expires_at;
  };

  std::vector<entry> entries_;
  std::map<std::string, std::shared_ptr<const void>> replies_;  // by their encoded requests
  duration replies_expire_at_;
  duration shares_until_;
};

}  // namespace casty::detail
