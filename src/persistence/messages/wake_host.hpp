/// @file
/// The interface between an entity and the wake list of its shard.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <variant>

#include "persistence/messages/entity_task.hpp"
#include "persistence/messages/message_format.hpp"
#include "persistence/messages/reply_capture.hpp"
#include "wire/fixed_name.hpp"

namespace casty::detail {

struct entity_meter;

/// The work of an entity, as its wake list keeps it. Journals contain it, and release 0.7 refuses
/// a list with further fields.
struct entity_work {
  static constexpr fixed_name stored_name{"casty.work"};

  wall_ms due = never_due;
  wake_ticket open_ticket = {};  // no open or future delivery has a lower one
  // For operators.
  std::uint32_t deliveries = 0;
  std::uint32_t poison_reminders = 0;

  friend bool operator==(const entity_work&, const entity_work&) = default;
};

struct wake_grant {
  journal_status status = {};
  std::uint64_t list = 0;
  wake_ticket ticket = {};
  /// In a stream, the announcement may be lost with this epoch. So the commit must be in it, too.
  std::uint64_t epoch = 0;
};

/// Precedes a commit that gives an entity earlier work.
struct announcement {
  wall_ms due = never_due;
  bool has_deliveries = false;
  casty::reply_to<wake_grant> reply_to;
  wall_ms made_at = 0;  // if the clock is behind it, the entity must correct its times
};

/// A task on its way to an entity, with the place for its reply.
struct open_task {
  entity_task content;
  message_readers readers = {};  // the shard actor adds them
  casty::reply_to<call_result> reply_to = ignored;
  casty::reply_to<entity_work> report_to = ignored;  // of a wake-up
  // The shard actor adds these, too, so that no other node can choose them.
  std::string origin = {};                            // the address of the caller, for the log
  std::shared_ptr<reply_capture> message_reply = {};  // to the message of an operator

  template <class... Kinds>
  [[nodiscard]] bool is() const noexcept {
    return (std::holds_alternative<Kinds>(content) || ...);
  }
  /// Such tasks wait in the `work_queue` of their entity.
  [[nodiscard]] bool is_queued_work() const noexcept { return is<delivery_task, outcome_task>(); }
  void fail(errc failure) const noexcept {
    reply_access::fail(reply_to, failure);
    reply_access::fail(report_to, failure);
  }
};

/// Sends a task to an entity. An entity that is not event-sourced fails it with not_event_sourced.
///
/// @param is_urgent  It overtakes the mailbox.
void post_task(const actor_handle& entity, std::shared_ptr<const open_task> posted, bool is_urgent);

/// Of one entity. The names are those of `sharding_options`.
struct message_limits {
  std::uint32_t reminders_max = 1000;
  std::uint32_t deliveries_max = 10'000;
  std::uint32_t stored_bytes_max = std::uint32_t{16} << 20U;
  std::uint32_t keys_max = 100'000;
  duration keep_keys_for = duration::seconds(86'400);
};

/// The shard, for the stored messages of its entities.
///
/// @thread  Any.
class wake_host {
 public:
  /// @throws  `casty::error` with bad_argument if the list is not in the same place as `own`.
  virtual void check_journal(const journal& own) const = 0;
  /// True with `min_acks = 0`.
  [[nodiscard]] virtual bool may_lose_commits() const noexcept = 0;
  /// The time at which this node has become the owner of the shard.
  [[nodiscard]] virtual wall_ms owned_since() const noexcept = 0;
  /// The same, or the last change of the members since then. Either may have brought a new program.
  [[nodiscard]] virtual wall_ms backoff_since() const noexcept = 0;
  /// After `import_options::is_paused`, no reminder fires, and no delivery or call leaves.
  [[nodiscard]] virtual bool is_paused() const noexcept = 0;
  [[nodiscard]] virtual entity_meter& meter() const noexcept = 0;
  /// Whether the shard has lately lost an owner that had not released it.
  [[nodiscard]] virtual bool follows_failure() const noexcept = 0;
  [[nodiscard]] virtual bool is_closing() const noexcept = 0;
  /// Whether the shard has left this node, or has been closed by an export.
  [[nodiscard]] virtual bool is_gone() const noexcept = 0;
  /// Whether the cluster has another member, which may be a former owner.
  [[nodiscard]] virtual bool has_peers() const = 0;
  /// A random number, which is the same until this process ends. It is not 0.
  [[nodiscard]] virtual std::uint64_t process() const noexcept = 0;
  [[nodiscard]] virtual const message_limits& limits() const noexcept = 0;

  virtual void announce(const actor_handle& entity, announcement&& announced) const = 0;
  /// The entity has recovered with work. A list that has lost its entry wakes it.
  virtual void found_work(const actor_handle& entity) const = 0;
  virtual void send(const actor_handle& entity, const stored_delivery& delivery) const = 0;
  /// An operator has removed the delivery from its outbox.
  virtual void dropped(const actor_handle& entity, const delivery_number& number) const = 0;
  /// The handler of a reminder begins.
  virtual void fires(const actor_handle& entity) const = 0;
  /// For the metric.
  virtual void count_hold() const noexcept = 0;
  /// Ends the subscriptions of an erased entity. Replies whether its events may be deleted, or else
  /// with would_block and the reason. The entity repeats the call until they may.
  ///
  /// @param erased_at  The sequence number of its event `casty.erased`; 0: it has no events.
  virtual void prepare_erasure(const actor_handle& entity, std::uint64_t erased_at,
                               reply_to<journal_status> done) const = 0;
  /// See `type_storage::hides_descendants`.
  [[nodiscard]] virtual bool hides_descendants() const noexcept = 0;
  /// A handler has committed an erasure. The shard reports the data that this does not reach.
  virtual void review_erasure(const actor_handle& entity) const = 0;
  /// The entity has no state any more, and may stop.
  virtual void erased(const actor_handle& entity) const = 0;

  /// @throws  `casty::error` with bad_argument if a projection would overlook an erasure.
  virtual void check_projections() const = 0;

  // For the walk of the type: see snapshot_walk.hpp.
  /// Whether entities may save default snapshots: the storage of the shard does not claim that
  /// another program has checked all of them.
  [[nodiscard]] virtual bool admits_cache() const noexcept = 0;
  /// Lets the walk bring that about.
  virtual void await_cache(reply_to<bool> admitted) const = 0;
  /// This entity has started from a discarded snapshot.
  virtual void request_walk(const std::string& id) const = 0;

 protected:
  ~wake_host() = default;
};

}  // namespace casty::detail
