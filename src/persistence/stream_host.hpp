/// @file
/// The needs of an event-sourced actor in a replicated shard, beyond those of any journal: the
/// marks of accepted losses, and the place for the events of an entity's descendants.
#pragma once

#include <cstdint>
#include <string_view>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::detail {

// A mark is a snapshot with one of these names. Its sequence number is the epoch of its primary. It
// lasts as long as the stream, while the agreed log may end with the cluster.

/// The stream has continued after a loss.
inline constexpr std::string_view loss_mark = "casty.mark/loss";
/// The stream has continued from a partial copy, so entities may lack events and snapshots.
inline constexpr std::string_view gaps_mark = "casty.mark/gaps";

enum class descendant_place : std::uint8_t {
  own_journal,
  stream,
  undecided,     // the cluster has not agreed on the level of the stream yet
  older_member,  // it would look for the events in its local journal
};

/// The `fencing_token::host` of each entity.
///
/// @thread  Any.
class stream_host : public entity_host {
 public:
  /// @param requires_level  Lets the cluster agree on the level, which ends rollbacks.
  [[nodiscard]] virtual descendant_place place_of_descendant(const journal& own,
                                                             bool requires_level) const = 0;
  /// Like `delete_to` of the stream, but the entity's next event is above `sequence` in any case.
  virtual void skip_to(std::uint64_t epoch, std::string_view entity, std::uint64_t sequence,
                       reply_to<journal_status> done) const = 0;
};

}  // namespace casty::detail
