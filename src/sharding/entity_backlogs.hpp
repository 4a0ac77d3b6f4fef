/// @file
/// Finds the entities of a shard that still have messages to handle.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sharding/shard_host.hpp"

namespace casty::sharding {

/// A timer does not prove that an entity has finished. So a hand-off puts a marker into each
/// mailbox, and this class keeps the entities whose marker has not passed.
class entity_backlogs {
 public:
  using entity_table = std::map<std::string, actor_handle>;

  explicit entity_backlogs(shard_host& host) noexcept : host_(host) {}

  [[nodiscard]] const entity_table& slow() const noexcept { return slow_; }
  /// Forgets the markers of the last round.
  ///
  /// @param counts_stash  Stashed messages are a backlog, too.
  void begin_round(bool counts_stash) {
    ++round_;
    counts_stash_ = counts_stash;
    slow_.clear();
    stashing_.clear();
  }
  void mark(const std::string& id, const actor_handle& entity) {
    if (host_.mark(entity, id, round_)) {
      slow_.erase(id);
    } else {
      slow_[id] = entity;
    }
  }
  /// The entity counts as slow until it has `ended`.
  void await_end(const std::string& id, const actor_handle& entity) { slow_[id] = entity; }
  void passed(const std::string& id, std::uint64_t round, bool has_stash) {
    if (round == round_ && has_stash && counts_stash_) {
      stashing_.push_back(id);
    } else if (round == round_) {
      slow_.erase(id);
    }
  }
  void ended(const std::string& id) { slow_.erase(id); }
  /// Looks again at the entities that had stashed messages.
  void mark_again() {
    for (const std::string& id : std::exchange(stashing_, {})) {
      if (const auto found = slow_.find(id); found != slow_.end()) {
        mark(id, actor_handle(found->second));
      }
    }
  }

 private:
  shard_host& host_;
  std::uint64_t round_ = 0;
  bool counts_stash_ = false;
  entity_table slow_;
  std::vector<std::string> stashing_;
};

}  // namespace casty::sharding
