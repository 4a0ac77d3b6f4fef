/// @file
/// `rebuilt_snapshot`: passes a state from the walk of a type to the recovery of one entity.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// The walk replays one entity at a time, but only that entity may write. So the entity recovers
/// from this state in place of its snapshot, and then saves a new one. A message could not bring
/// the state, because an entity that starts recovers before its first message.
///
/// @thread  Any.
class rebuilt_snapshot {
 public:
  /// The state is on offer while this object exists.
  class offer {
   public:
    /// @param epoch     Of the shard, when the walk has read the events.
    /// @param snapshot  Has the sequence number of a stored snapshot, because the records of keys,
    ///                  reminders and deliveries were written again only behind such a number.
    offer(rebuilt_snapshot& place, std::string entity, std::uint64_t epoch,
          stored_snapshot snapshot);
    offer(const offer&) = delete;
    offer& operator=(const offer&) = delete;
    offer(offer&&) = delete;
    offer& operator=(offer&&) = delete;
    ~offer();

   private:
    rebuilt_snapshot* place_;
  };

  /// Nothing unless the state of this entity is on offer, and may replace its newest snapshot.
  [[nodiscard]] std::optional<stored_snapshot> in_place_of(const stored_snapshot& newest,
                                                           std::string_view entity,
                                                           std::uint64_t epoch) const;

 private:
  std::atomic<bool> is_offered_ = false;  // saves most recoveries the lock
  mutable std::mutex mutex_;
  std::string entity_;
  std::uint64_t epoch_ = 0;
  std::optional<stored_snapshot> snapshot_;
};

}  // namespace casty::detail
