/// @file
/// Keeps an entity from beginning empty because the program has changed its `entity_id`.
///
/// Only the function of `behaviors::sharded` knows how names follow from ids. So the first write of
/// an entity records the text before its id, in a snapshot of its part. An entity without events
/// cannot start if its id has events behind another recorded text. For a singleton, the text is the
/// whole name.
///
/// A program may use several prefixes, even for one id. So a prefix is not a former one if an
/// entity of the shard has used it since the shard has come to this node.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "persistence/log/entity_log.hpp"

namespace casty::sharding {

class shard_access;

/// Belongs to one owner of a shard.
///
/// @thread  Any.
class naming_check {
 public:
  explicit naming_check(const shard_access& access) noexcept : access_(&access) {}

  /// @param store  Has the events of the log.
  /// @returns      True if `record` should follow the first write of the entity.
  /// @throws       `casty::error` with bad_argument, or the failure of the journal.
  [[nodiscard]] task<bool> check(const detail::entity_log& log, journal store);
  /// Nobody waits for the write. If it fails, the next owner of the shard repeats it.
  void record(const journal& store);

 private:
  struct findings {
    bool is_loaded = false;
    bool needs_id = false;
    bool needs_record = false;
    std::vector<std::string> former_prefixes = {};
  };

  [[nodiscard]] task<void> load(const detail::entity_log& log, journal store);
  [[nodiscard]] findings findings_for(const std::string& name) const;
  void note_name(const std::string& name, const std::string& id);
  /// Call it with the mutex.
  [[nodiscard]] std::set<std::string> wanted_record() const;

  const shard_access* access_;
  mutable std::mutex mutex_;
  std::optional<std::uint64_t> number_;  // of the snapshot; empty before the load
  std::set<std::string> recorded_;
  std::set<std::string> in_use_;
  bool has_other_names_ = false;  // which do not end with the id, or have too many prefixes
};

}  // namespace casty::sharding
