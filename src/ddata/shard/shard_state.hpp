/// @file
/// The state of a data shard: a deterministic state machine without I/O. The same changes in the
/// same epochs give the same replies, and the same bytes in `save`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "ddata/shard/claim_table.hpp"
#include "ddata/shard/key_tables.hpp"
#include "ddata/shard/queue_limits.hpp"

namespace casty::ddata {

struct batch_view {
  session_id session = {};
  /// How many batches with changes the session has sent to this shard before.
  std::uint64_t number = 0;
  std::uint64_t open_from = 0;     ///< the client has the replies to all lower numbers
  std::uint64_t notices_seen = 0;  ///< the ticket of the last notice that the client has
  std::string_view operations = {};
  bool is_replayed = false;
  bool is_paused = false;  ///< by an import, so queues give out no elements
};

/// The time of a shard is a stored change, so that a replay needs no clock.
struct shard_time {
  duration elapsed = {};  ///< deadlines refer to it; 0 until the first operation with terms
  duration wall = {};     ///< the wall clock of the owner, from which the next owner continues
};

struct session_state {
  std::uint64_t next_batch = 0;
  bool is_removed = false;                            // its grants still last
  std::map<std::uint64_t, std::string> replies = {};  // to the batches from `open_from` on
};

class shard_state {
 public:
  /// A larger shard takes no new data, because each move and each checkpoint would pause it for
  /// long.
  static constexpr std::uint64_t data_bytes_max = 64'000'000;

  shard_state() = default;
  shard_state(const shard_state&) = delete;
  shard_state& operator=(const shard_state&) = delete;

  /// Sets the time of the following changes, and ends all deadlines up to it. The time is stored
  /// only if a deadline ends, or before a change that may set one.
  void set_time(const shard_time& now, std::uint64_t epoch, std::string& changes);
  [[nodiscard]] const shard_time& stored_time() const noexcept { return stored_time_; }
  /// Whether a change has had terms. From then on, the shard stores its time.
  [[nodiscard]] bool has_seen_terms() const noexcept { return stored_time_.elapsed != duration(); }
  [[nodiscard]] duration first_deadline() const noexcept {
    return std::min(keys_.first_deadline(), claims_.first_deadline());
  }

  /// Applies each batch with changes once and in order. Its reads are stored with it, and a
  /// repetition gets the stored replies. So a read never sees a later change of its batch.
  ///
  /// @param replies  Is replaced.
  /// @param changes  Receives records for `replay`, if the state has changed.
  /// @returns        False, without any effect, if the batch is out of order or its session
  /// removed.
  /// @throws         `casty::error` with corrupt or unknown_type, without any effect.
  [[nodiscard]] bool apply(const batch_view& batch, std::uint64_t epoch, std::string& replies,
                           std::string& changes);
  /// Ends the waiters and subscriptions of a session, and refuses its batches. The session stays in
  /// `sessions`.
  void remove_session(const session_id& session, std::uint64_t epoch, std::string& changes);
  /// Ends its grants and reservations, too.
  void end_session(const session_id& session, std::uint64_t epoch, std::string& changes);
  /// See `claim_table::end_all`. It has no record for `replay`, so a checkpoint must follow.
  void end_all_claims(std::uint64_t epoch) {
    claims_.end_all(epoch);
    feed_.end_all();
  }
  /// Removes entities from all topics.
  ///
  /// @param removals  Operations `remove_entity`.
  void end_subscriptions(std::string_view removals, std::uint64_t epoch, std::string& changes);
  /// The entities of a topic have all its messages.
  void set_delivered(const std::string& topic, std::string& changes);
  /// See `feed::trim`.
  void trim_feed(std::uint64_t last, std::string& changes);
  /// @throws  `casty::error` with corrupt or unknown_type.
  void replay(std::string_view changes, std::uint64_t epoch);

  [[nodiscard]] const std::map<session_id, session_state>& sessions() const noexcept {
    return sessions_;
  }
  [[nodiscard]] const claim_table& claims() const noexcept { return claims_; }
  [[nodiscard]] const feed& subscriptions() const noexcept { return feed_; }
  [[nodiscard]] queue_limits& limits() noexcept { return limits_; }
  /// About the size of the keys and values.
  [[nodiscard]] std::size_t data_bytes() const noexcept {
    return keys_.bytes() + claims_.bytes() + feed_.bytes();
  }
  [[nodiscard]] shard_summary describe() const;
  [[nodiscard]] shard_list list(list_range range, const position_times& times, duration now) const;

  [[nodiscard]] std::string save() const;
  /// For a new object.
  ///
  /// @throws  `casty::error` with corrupt or unknown_type.
  void restore(std::string_view saved);

 private:
  /// Returns the operations to store, if they differ from the batch. Else the result is empty.
  std::string run(const batch_view& batch, std::string& replies);
  void apply_to_feed(const session_id& session, const selection_fields& selection,
                     const record& operation, std::string& replies);
  void store_time(std::uint64_t epoch, std::string& changes);
  void advance_to(const shard_time& time);

  value_labels labels_;
  feed feed_{labels_};
  key_tables keys_{labels_, feed_};
  claim_table claims_{labels_};
  std::map<session_id, session_state> sessions_;
  shard_time stored_time_;
  shard_time now_;
  queue_limits limits_;
};

}  // namespace casty::ddata
