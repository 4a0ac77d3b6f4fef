/// @file
/// The functions that the logic of a shard needs from its actor.
#pragma once

#include <cstdint>
#include <string>

#include "casty/core/detail/envelope.hpp"
#include "casty/core/duration.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"
#include "casty/sharding/detail/shard_token.hpp"
#include "runtime/services/place_pool.hpp"

namespace casty::sharding {

using detail::actor_handle;
using detail::shard_flush;
using detail::shard_flushed;

enum class shard_timer : std::uint8_t {
  retry,             // something that was not possible may be possible now
  flush_timeout,     // messages on the old path have not arrived
  newer_table,       // messages wait for a newer shard table
  drain,             // the stop timeout is near
  stop_timeout,      // entities have not stopped
  blocking_asks,     // asks of closing entities have arrived
  close_again,       // a postponed hand-off is due
  cut_off,           // a lapsed member lease has not been renewed
  passivation_scan,  // entities may be idle
  requests,          // requests may have to be repeated
  failed_starts,     // entities that could not start may try again
  probe_timeout,     // markers have not passed the mailboxes of an open shard
  hand_off_limit,    // the time of a leave or a drain is over
  calm,              // the last failure of an owner is long ago
};

/// The delay of `shard_timer::retry`.
inline constexpr duration shard_retry_interval = duration::milliseconds(20);

enum class eviction_from : std::uint8_t { largest_shard, next_shard };

/// How an entity that is not idle is stopped.
enum class forced_stop : std::uint8_t {
  behind_mailbox,
  at_once,       // after its current message
  with_backlog,  // the same, and the log has the number of its lost messages
};

class type_limits;

/// @thread  The one of the shard actor.
class shard_host {
 public:
  /// Spawns an entity. Its end is reported with the same `run`.
  ///
  /// @param failed_starts  See `entity_traits`.
  [[nodiscard]] virtual actor_handle start_entity(const std::string& id, std::uint64_t run,
                                                  unsigned failed_starts) = 0;
  /// Completes a new token.
  virtual void prepare(detail::shard_token& /*token*/) {}
  virtual void token_retired() {}
  /// Stops an entity behind the messages in its mailbox, and reports whether it is idle or busy
  /// then. A busy one continues.
  virtual void stop_when_idle(const actor_handle& entity, const std::string& id,
                              std::uint64_t run) = 0;
  virtual void stop(const actor_handle& entity, forced_stop kind) = 0;
  /// Whether `passivate_after` also applies to entities that are not event-sourced.
  [[nodiscard]] virtual bool passivates_all() const noexcept { return true; }
  /// Puts a marker behind the messages of an entity, and reports when it has passed.
  ///
  /// @returns  True if it has passed already. Then nothing is reported.
  [[nodiscard]] virtual bool mark(const actor_handle& entity, const std::string& id,
                                  std::uint64_t round) = 0;

  [[nodiscard]] virtual type_limits& limits() const noexcept = 0;
  /// Ends the waits of the shard's long replays, so that they notice the hand-off.
  virtual void wake_long_replays() {}
  /// Requests a place under `running_max`. If it has to wait, the grant is reported with the id.
  [[nodiscard]] virtual detail::place_pool::place request_place(const std::string& /*id*/) {
    return {};
  }
  /// Lets a shard of the type on this node passivate an entity.
  virtual void request_eviction(eviction_from /*source*/) {}

  /// The time that a hand-off may still wait for a backlog. It is the maximum for a move for
  /// balance, and 0 if the entities cannot work here.
  [[nodiscard]] virtual duration hand_off_limit() const = 0;
  /// A hand-off waits for this entity, or is given up for now.
  virtual void report_backlog(const std::string& /*id*/, bool /*is_given_up*/) {}

  // For a type whose entities start again after a move, without a message: their ids are stored.

  [[nodiscard]] virtual bool keeps_list() const noexcept = 0;
  /// Reads the list of the shard, and reports the ids.
  virtual void open_list() = 0;
  virtual void close_list() = 0;
  /// Reports the id when it is stored.
  virtual void add_to_list(const std::string& id) = 0;
  /// Reports the id when it is removed.
  virtual void remove_from_list(const std::string& id) = 0;

  /// Looks up the shard actor of another member, and reports the result.
  virtual void find_peer(std::uint64_t member, const std::string& address) = 0;
  /// To the shard actor of another member.
  virtual void send(const actor_handle& peer, const shard_flush& flush) = 0;
  virtual void send(const actor_handle& peer, const shard_flushed& flushed) = 0;
  virtual void release(std::uint64_t epoch, std::uint64_t to) = 0;
  [[nodiscard]] virtual bool has_lease() const noexcept = 0;
  /// Replaces an earlier call for the same timer.
  virtual void wake_after(shard_timer timer, duration delay) = 0;
  [[nodiscard]] virtual actor_handle self() const noexcept = 0;
  /// Of this node.
  [[nodiscard]] virtual const std::string& address() const = 0;
  /// Reports the end of an attempt of the request with this number.
  virtual void pipe_attempt(std::uint64_t /*request*/, const detail::ask_state* /*attempt*/) {}

 protected:
  ~shard_host() = default;
};

}  // namespace casty::sharding
