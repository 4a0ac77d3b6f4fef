/// @file
/// The right of an actor to write to a journal that several nodes share.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "casty/core/detail/envelope.hpp"

namespace casty::detail {

struct ask_state;

/// The reason why the runtime stops an entity that has not decided to stop.
enum class entity_end : std::uint8_t {
  no_lease,       // another member may run it already
  cannot_start,   // it has no strategy of its own, and its start has failed several times
  restart_limit,  // of its own strategy
  unreadable,     // this program cannot read its events, so no restart can help
};

/// The shard of an entity, as the runtime sees it.
///
/// @thread  Any.
class entity_host {
 public:
  virtual ~entity_host() = default;
  [[nodiscard]] virtual bool has_lease() const noexcept = 0;
  /// Called before the end of the entity is reported to its watchers.
  virtual void entity_stops(const actor_handle& entity, entity_end reason,
                            unsigned failed_starts) const = 0;
  /// An entity that `may_stop_itself` has begun to stop. It ends when the host has taken its late
  /// messages.
  virtual void entity_leaves(const actor_handle& entity) const noexcept = 0;
  /// Called before the work for an ask. True if the host has failed the ask instead.
  [[nodiscard]] virtual bool skips(const ask_state* ask, const cell* entity) const noexcept = 0;
};

/// Shared by all entities of a shard, while their node owns it. A later owner gets another one,
/// and so does an owner that keeps the shard after it has released it.
struct fencing_token {
  using member_check = std::function<bool(std::uint64_t member)>;

  fencing_token(std::string named, std::uint64_t first_epoch, member_check check, bool is_movable)
      : group(std::move(named)),
        epoch(first_epoch),
        is_member(std::move(check)),
        may_move(is_movable) {}

  const std::string group;           // see `journal_writer`
  std::atomic<std::uint64_t> epoch;  // grows while the node remains the owner
  /// Whether a member of the cluster has not been removed. From any thread.
  const member_check is_member;
  const bool may_move;  // see `journal_writer`

  // Set before the first entity starts.
  std::shared_ptr<const entity_host> host;
};

/// An entity without a strategy of its own stops when so many starts in a row have failed.
inline constexpr unsigned failed_starts_max = 4;

struct entity_traits {
  unsigned failed_starts = 0;  // of earlier actors for the same entity
  bool needs_lease = false;    // before each message; the actor needs a bounded mailbox for that
  bool has_limits = false;     // it takes places of its type: see `place_pool`
  bool may_stop_itself = false;  // it then stops in two steps, and returns its late messages
};

/// Called in each start of the actor.
void become_entity(cell* actor, std::shared_ptr<const fencing_token> token, entity_traits traits);
/// See `entity_traits`.
[[nodiscard]] bool has_limits(const cell* actor) noexcept;
/// A failure of an event-sourced actor counts as a failed start while the actor recovers.
void set_recovering(cell* actor, bool is_recovering);
/// The next failure of an entity of a shard ends it, whatever its strategy.
void set_unreadable(cell* actor);
/// Null for an actor that is not an entity of a shard.
[[nodiscard]] const std::shared_ptr<const fencing_token>& fencing_token_of(
    const cell* actor) noexcept;

}  // namespace casty::detail
