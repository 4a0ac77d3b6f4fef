/// @file
/// `entity_residency`: decides which entities of a shard may start, and which must leave memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sharding/parcel_queue.hpp"
#include "sharding/shard_host.hpp"
#include "sharding/waiting_starts.hpp"

namespace casty::sharding {

/// The pause before a shard tries again to stop entities that were busy.
inline constexpr duration passivation_retry_delay = duration::milliseconds(20);

/// The entities in memory, as `entity_residency` sees them.
class resident_entities {
 public:
  /// The logical time of an entity's last message, and its id.
  using last_use = std::pair<std::uint64_t, std::string>;

  [[nodiscard]] virtual std::size_t resident_count() const noexcept = 0;
  /// Of the entities that are not stopping.
  [[nodiscard]] virtual std::vector<last_use> last_uses() const = 0;
  /// Begins to passivate an entity. False if it is stopping, or was used again.
  [[nodiscard]] virtual bool evict(const last_use& candidate) = 0;

 protected:
  ~resident_entities() = default;
};

/// Keeps two limits of a type: `running_max`, and `type_limits::woken_max` for the entities that
/// run only because of their reminders.
///
/// @thread  The thread of the shard actor.
class entity_residency {
 public:
  entity_residency(shard_host& host, resident_entities& entities) noexcept
      : host_(&host), entities_(&entities), starts_(host) {}

  /// Returns the place with which the parcel's entity may start now; it is empty for a type without
  /// `running_max`. Otherwise the entity waits until a place is granted.
  [[nodiscard]] std::optional<detail::place_pool::place> enter(const shard_parcel& parcel);
  /// False if the entity does not wait for this grant. Otherwise the next `enter` gets its place.
  [[nodiscard]] bool begin_grant(const std::string& id);
  /// Frees that place, unless an entity has taken it.
  void end_grant();
  [[nodiscard]] bool has_waiting_starts() const noexcept { return starts_.size() != 0; }
  /// The age of the oldest start that the next start would wait behind.
  [[nodiscard]] duration wait_for_place() const noexcept;
  void give_up_starts() noexcept { starts_.clear(); }

  /// Passivates the entity that has been idle for longest. False if no entity can be asked.
  bool evict_one();
  /// An evicted entity has ended, or was busy and stays.
  void end_eviction() noexcept;
  /// @param last_run  Grows with each start of an entity.
  void retry_evictions(std::uint64_t last_run);

  /// @param woken_in  The logical time of the wake-up, which identifies it.
  void add_woken(std::uint64_t woken_in, const std::string& id);
  void remove_woken(std::uint64_t woken_in);
  /// The entity that was woken first, while the type has too many woken entities. Otherwise null.
  [[nodiscard]] const std::string* excess_woken() const noexcept;

  /// Forgets all entities in memory.
  void reset();

 private:
  void make_places();

  shard_host* host_;
  resident_entities* entities_;
  waiting_starts starts_;
  detail::place_pool::place granted_;  // between `begin_grant` and `end_grant`
  // The longest idle entities, as of some time ago. The oldest one comes last.
  std::vector<resident_entities::last_use> evictable_;
  std::size_t evicted_ = 0;  // they have not ended yet
  bool awaits_retry_ = false;
  std::uint64_t last_run_at_retry_ = 0;
  std::map<std::uint64_t, std::string> woken_;
};

}  // namespace casty::sharding
