/// @file
/// The storage of a shard, as its event-sourced actors see it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/journal.hpp"
#include "persistence/admission.hpp"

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
  older_member,  // it would look for the events in its local journal; or `level_max`
};

/// The limits that exports and imports put on a shard, as bits.
struct storage_limit {
  static constexpr unsigned unread = 1;  // the owner has not read the status of its journal yet
  static constexpr unsigned closed = 2;  // the shard serves nothing
  static constexpr unsigned frozen = 4;  // snapshots and deletions wait, so the journal only grows
  static constexpr unsigned held = 8;    // new writes wait
  // A projection awaits `write_ended`. As one of these bits, it costs other writes nothing.
  static constexpr unsigned watched = 16;
};

class wake_host;

/// The `fencing_token::host` of each entity.
///
/// @thread  Any.
class storage_host : public entity_host {
 public:
  /// Whether any of these bits of `storage_limit` is set.
  [[nodiscard]] bool has(unsigned limits) const noexcept { return (limits_.load() & limits) != 0; }

  /// @throws  `casty::error` with bad_argument if `sharding_options::name_prefix` forbids the name.
  virtual void check_name(cell* actor, std::string_view entity) const = 0;
  /// Replies when the entity may call `event_journal::admit`.
  virtual void admit(admission_request request) const = 0;
  /// Ends `storage_limit::unread`, unless the journal fails.
  virtual void read_status(reply_to<journal_status> done) const = 0;
  /// Imported records of requests have lower epochs.
  [[nodiscard]] virtual std::uint64_t epoch_floor() const = 0;
  [[nodiscard]] virtual bool is_retired() const noexcept = 0;

  /// Calls `write` as soon as the shard is not held, on any thread.
  virtual void after_hold(std::function<void()> write) const = 0;
  /// Ends `storage_limit::watched`. The write may have failed.
  virtual void write_ended() const = 0;
  /// Calls `delete_to` as soon as the shard is not frozen, unless the shard moves before.
  virtual void delete_events(const journal& store, const std::string& entity,
                             std::uint64_t sequence) const = 0;

  /// The stream of the shard, or else `sharding_options::journal`. Null: the type has neither.
  [[nodiscard]] virtual const journal* store() const noexcept = 0;
  /// @param requires_level  Lets the cluster agree on the level, which ends rollbacks.
  [[nodiscard]] virtual descendant_place place_of_descendant(const journal& own,
                                                             bool requires_level) const = 0;
  [[nodiscard]] virtual const wake_host& wakes() const noexcept = 0;

 protected:
  void set_limits(unsigned limits, bool are_set) const noexcept {
    (void)(are_set ? limits_.fetch_or(limits) : limits_.fetch_and(~limits));
  }

 private:
  mutable std::atomic<unsigned> limits_ = 0;
};

[[nodiscard]] inline const storage_host& storage_of(const fencing_token& token) noexcept {
  return static_cast<const storage_host&>(*token.host);
}

}  // namespace casty::detail
