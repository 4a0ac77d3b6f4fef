/// @file
/// `entity_state`: all that a recovery of an entity rebuilds from its log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "casty/core/detail/deferred_replies.hpp"
#include "casty/persistence/detail/entity_base.hpp"
#include "casty/persistence/detail/shared_read.hpp"
#include "persistence/detail/applied_requests.hpp"
#include "persistence/detail/entity_snapshots.hpp"
#include "persistence/detail/key_records.hpp"
#include "persistence/detail/reply_slots.hpp"
#include "persistence/entities/entity_watchers.hpp"
#include "persistence/log/entity_log.hpp"
#include "persistence/messages/entity_messages.hpp"

namespace casty::detail {

/// The log of an entity has three kinds of records: the user's events, the requests and keys that
/// it has applied, and its reminders and deliveries. A recovery, a snapshot and an erasure must not
/// forget any kind, so this class does these for all of them.
///
/// Invariants:
///  - While it `is_current`, the state is the result of the log and of the open `command_batch`.
///  - A snapshot has only the user's state. So the other records are written again behind it.
///
/// @thread  The thread of the actor.
class entity_state {
 public:
  entity_state(entity_base& entity, cell* actor, const std::string& id, const journal& named);

  [[nodiscard]] entity_base& entity() const noexcept { return *entity_; }
  void entity_moved(entity_base& entity) noexcept { entity_ = &entity; }
  [[nodiscard]] entity_log& log() noexcept { return log_; }
  /// Most entities never have messages, so the first call creates the object.
  [[nodiscard]] entity_messages& messages();
  /// Of the handler that is running; null if there is none, or if it has no draft.
  [[nodiscard]] command_draft* running_draft() const noexcept {
    return messages_ == nullptr ? nullptr : messages_->running_draft();
  }

  /// From the commit of an erasure until its subscriptions have ended, and its deletion begins.
  [[nodiscard]] bool is_erasing() const noexcept {
    return messages_ != nullptr && messages_->records().erased_at() != 0 &&
           !messages_->is_deleting();
  }

  /// If not, the entity recovers before its next command.
  [[nodiscard]] bool is_current() const noexcept { return !is_changing_ && log_.is_current(); }
  /// Restores the state from the newest snapshot and all events after it.
  ///
  /// @param is_needed  See `entity_log::recover`.
  [[nodiscard]] task<void> recover(replay_demand is_needed);
  void become_partial(const stored_type& stored) {
    snapshots_.become_partial(*entity_, log_, stored);
  }
  // As in `entity_snapshots`.
  [[nodiscard]] bool is_partial() const noexcept { return snapshots_.is_partial(); }
  [[nodiscard]] bool is_rebuilt() const noexcept { return snapshots_.is_rebuilt(); }

  // A command.
  /// Replies to a request that was applied before. False for a new request.
  [[nodiscard]] bool settle(const request_scope& request, const void* message, key_budget budget);
  /// An event handler that throws leaves the state incomplete, and `end_change` is not reached.
  void begin_change() noexcept { is_changing_ = true; }
  void end_change() noexcept { is_changing_ = false; }
  /// Applies the events of a handler of the short form, exactly as a recovery would.
  void apply_new(const std::vector<stored_value>& events);
  /// Returns the record of a request, with its reply if that is among `replies`.
  [[nodiscard]] stored_value record(const request_scope& request, ask_state* asked,
                                    const deferred_replies& replies, key_budget budget);
  void add_watcher(const actor_ref<entity_changed>& watcher);
  /// See `detail::shared_reply`.
  [[nodiscard]] std::shared_ptr<const void>* shared_reply(const shared_read& read);

  // A write.
  /// If so, `messages().prepare()` must come before `append`.
  [[nodiscard]] bool needs_preparation() const {
    return messages_ != nullptr && messages_->needs_preparation();
  }
  /// Call it before `append` if a record `has_large_reply`. See `reply_slots`.
  [[nodiscard]] task<void> move_large_replies(std::vector<stored_value>& records);
  /// Adds the unwritten records of `messages`.
  [[nodiscard]] pending<journal_status> append(std::vector<stored_value>& records,
                                               std::uint64_t epoch);
  /// For the rule of cached snapshots.
  void count_bytes(std::size_t written) noexcept { snapshots_.count_bytes(written); }
  /// Comes after a successful append, and after its replies.
  void committed();

  /// An export postpones snapshots, and so does an erasure.
  ///
  /// @param unwritten  Events that the next write will add.
  [[nodiscard]] bool is_snapshot_due(std::size_t unwritten = 0) const noexcept;
  /// The same after a long replay, which the entity should not have to repeat.
  [[nodiscard]] bool is_snapshot_urgent() const noexcept {
    return early_snapshot_ == early_snapshot::due && is_current() && is_snapshot_due();
  }
  /// If saving fails, the entity continues: all its events are in the journal.
  /// Returns the failure, or would_block if an export has begun.
  [[nodiscard]] task<errc> save_snapshot();
  /// The same for a state that has just come from the walk. It also tells the watchers.
  [[nodiscard]] task<errc> save_rebuilt();
  /// Deletes the events and snapshots from before the open erasure. False if that must wait, or
  /// has only begun. The waker then has the reason, and brings the entity back.
  [[nodiscard]] task<bool> delete_erased();

 private:
  /// The conditions of `is_snapshot_due` that matter only after its interval.
  [[nodiscard, gnu::noinline]] bool allows_snapshot(std::uint64_t events,
                                                    bool is_early) const noexcept;
  // Makes the next start short. It follows a write, so an entity can be read while writes fail.
  // A long replay is too expensive to wait for one, which may never come.
  enum class early_snapshot : std::uint8_t { none, after_write, due };

  /// Entities with an even load are due together, and would put all their keys into one commit.
  [[nodiscard]] bool has_many_keys() const noexcept {
    constexpr std::size_t few_keys = 128;
    return keys_ != nullptr && keys_->size() > few_keys;
  }
  void warn_of_endless_events() const;
  /// Comes before each change of a hosted state.
  void drop_shared_replies() noexcept;
  /// Most entities never get a key, so the first call creates the object. Old keys are dropped.
  [[nodiscard]] key_records& live_keys();
  /// Frees their memory, even if no further request has a key.
  void drop_expired_keys();
  [[nodiscard]] reply_slots& slots();
  [[nodiscard]] const message_limits& limits() const noexcept;
  [[nodiscard]] task<void> replay();
  [[nodiscard]] task<void> replay_with_fallback();
  [[nodiscard]] bool apply(const stored_value& event, std::uint64_t sequence);
  [[nodiscard]] bool replay_of_user(const stored_value& event, std::uint64_t sequence);
  void erase(std::uint64_t sequence);
  [[nodiscard]] task<journal_status> store_records_again();
  [[nodiscard]] task<void> replace_erased_snapshots();

  entity_base* entity_;
  entity_log log_;
  [[no_unique_address]] entity_snapshots snapshots_;
  bool is_changing_ = false;
  bool has_hurried_snapshot_ = false;
  early_snapshot early_snapshot_ = early_snapshot::none;
  std::uint32_t requests_stored_again_ = 0;  // with the last snapshot
  request_records requests_;
  std::unique_ptr<reply_slots> slots_;  // null until a reply is large
  std::unique_ptr<entity_messages> messages_;
  std::unique_ptr<key_records> keys_;
  std::unique_ptr<entity_watchers> watchers_;
};

[[nodiscard]] entity_state& state_of(const entity_base& entity) noexcept;

}  // namespace casty::detail
