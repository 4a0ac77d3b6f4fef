/// @file
/// The part of an event-sourced actor that does not depend on its types: recovery, writes to the
/// journal, and snapshots.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/behavior.hpp"
#include "casty/core/detail/deferred_replies.hpp"
#include "casty/core/task.hpp"
#include "casty/persistence/detail/journal_client.hpp"
#include "casty/persistence/detail/request_records.hpp"
#include "casty/persistence/detail/stored_message.hpp"
#include "casty/persistence/journal.hpp"

namespace casty {

struct snapshot_policy;

namespace detail {

class command_batch;
class command_draft;
class entity_base;
class entity_messages;
class storage_host;
struct open_call;

/// An entity sends this message to itself, to write its batch of commands.
struct end_of_batch {};

/// A wake-up, a delivery, a receipt or an erasure: see entity_messages.hpp.
struct entity_call {
  std::shared_ptr<const open_call> call;  // null: the timer of an actor without a wake list
};

/// The handler of a command, without its types. One function is set. It applies the events, encodes
/// them into `records`, and gives the next behavior.
struct command_handler {
  behavior_base (*plain)(entity_base& entity, void* message, std::vector<stored_value>& records);
  task<void> (*coroutine)(entity_base& entity, void* message, std::vector<stored_value>& records,
                          behavior_base& next);
};

/// In the order of the protocol.
struct command_table {
  std::span<const command_handler> handlers = {};
  message_readers reminders = {};  // empty if no handler takes a `command_context`
};

/// @throws  `casty::error` with bad_argument.
[[noreturn]] void refuse_empty_batches(std::string_view entity);

/// The parts of an `event_sourcing` that do not depend on the types of its entity.
struct entity_settings {
  const std::string& id;
  const casty::journal& journal;
  const snapshot_policy& snapshots;
};

/// Converts between a state and its snapshots.
struct state_codec {
  stored_type (*type)();
  bool (*is_whole_state)(const stored_type& stored);
  bool (*is_newer_state)(const stored_type& stored);
  stored_value (*save)(const void* state);
  void (*load)(void* state, const stored_snapshot& snapshot, std::string_view entity);
};

template <class State>
inline constexpr state_codec codec_of_state = {
    &stored_type::of<State>, &detail::holds_whole_state<State>, &detail::holds_newer_state<State>,
    [](const void* state) { return stored_value::of(*static_cast<const State*>(state)); },
    [](void* state, const stored_snapshot& snapshot, std::string_view entity) {
      bool has_skipped = false;  // `is_newer_state` has told that
      *static_cast<State*>(state) =
          detail::decode_event<State>(snapshot.state, entity, snapshot.sequence, &has_skipped);
    }};

/// Keeps the state of a derived `entity` in step with its journal.
class entity_base {
 public:
  entity_base(const entity_base&) = delete;
  entity_base& operator=(const entity_base&) = delete;

  /// Restores the state from the newest snapshot and all events after it. An entity of a shard
  /// waits while the journal is unavailable.
  [[nodiscard]] task<void> recover();
  /// Writes the open batch, if there is one. Only for an entity that `has_batches`.
  [[nodiscard]] task<void> write_batch();
  [[nodiscard]] task<void> serve(const entity_call& message);

 protected:
  explicit entity_base(cell* self);
  entity_base(entity_base&& other) noexcept;
  entity_base& operator=(entity_base&& other) noexcept;
  virtual ~entity_base();

  [[nodiscard]] virtual entity_settings settings() const noexcept = 0;
  virtual void reset_state() = 0;
  /// Applies the stored event to the state. False if it is not an event of the entity.
  [[nodiscard]] virtual bool replay(const stored_value& event, std::uint64_t sequence) = 0;
  /// Null if the state is not serializable. Then the entity has no snapshots.
  [[nodiscard]] virtual const state_codec* codec() const noexcept = 0;
  [[nodiscard]] virtual void* state() noexcept = 0;
  [[nodiscard]] virtual command_table commands() const noexcept { return {}; }
  virtual void recovered() {}
  /// Whether events replace deleted ones, so that recovery begins at the oldest event that is left.
  /// Such an entity checks the sequence numbers in `replay` itself.
  [[nodiscard]] virtual bool begins_at_oldest_event() const noexcept { return false; }

  [[nodiscard]] cell* self() const noexcept { return self_; }
  [[nodiscard]] bool is_sharded() const noexcept { return token_ != nullptr; }
  /// Whether the state matches the journal. If not, the entity recovers before its next command.
  [[nodiscard]] bool is_current() const noexcept {
    return is_current_ && (token_ == nullptr || has_admitted_epoch());
  }
  /// The state is not current until `end_write` has succeeded.
  void begin_change() noexcept { is_current_ = false; }
  /// An export postpones snapshots, and so does an erasure.
  ///
  /// @param unwritten  Events that the next write will add.
  [[nodiscard]] bool is_snapshot_due(std::uint64_t interval, std::size_t unwritten = 0) const {
    const std::uint64_t events = sequence_ - last_snapshot_ + unwritten;
    return interval != 0 && events >= interval && allows_snapshot(events);
  }
  /// A later program has stored this value, and the state lacks a part of it.
  void become_partial(const stored_type& stored);

  /// Replies to a request that was applied before. False for a new request.
  [[nodiscard]] bool settle(const request_scope& request, const void* message);
  /// Stores the events of a command, together with its request and reply if it has an id.
  [[nodiscard]] pending<journal_status> begin_write(std::vector<stored_value>& events,
                                                    const request_scope& request, ask_state* asked,
                                                    deferred_replies& replies);
  /// @throws  `casty::error` if the journal has failed. The deferred replies fail, too.
  void end_write(result<journal_status>&& reply, deferred_replies& replies);
  /// If saving fails, the entity continues: all its events are in the journal.
  [[nodiscard]] task<void> save_snapshot();

  // For an entity that handles messages while it writes.
  [[nodiscard]] pending<journal_status> persist(std::vector<stored_value>& records);
  /// Fails in another epoch of the shard; 0 stands for the current one.
  ///
  /// @param is_early  A stream replies as soon as the write has its place before all later ones.
  [[nodiscard]] pending<journal_status> persist_in(std::uint64_t epoch,
                                                   std::vector<stored_value>& records,
                                                   bool is_early = false);
  /// @throws  `casty::error` if the journal has failed.
  void end_persist(result<journal_status>&& reply);
  /// Does not wait for the journal. An export postpones the deletion.
  void delete_events(std::uint64_t sequence) const;
  [[nodiscard]] const casty::journal& store() const noexcept;
  [[nodiscard]] std::uint64_t admitted_epoch() const noexcept { return admitted_epoch_; }
  [[nodiscard]] std::uint64_t sequence() const noexcept { return sequence_; }

  // For a replicated shard: see storage_host.hpp.
  /// 0 if the stream does not have the mark.
  [[nodiscard]] task<std::uint64_t> epoch_of_mark(std::string_view mark);
  /// @throws  `casty::error` if the operation has failed.
  void check_reply(result<journal_status>&& reply, std::string_view activity) const;

  // With `commands_per_write` above 1: see command_batch.hpp.
  void use_batches(std::uint32_t commands_max, std::uint16_t end_tag);
  [[nodiscard]] bool has_batches() const noexcept { return batch_ != nullptr; }
  [[nodiscard]] bool has_open_batch() const noexcept;
  [[nodiscard]] task<void> add_to_batch(void* message, command_handler handler);
  /// Comes before `add_to_batch` for a handler with a `command_context`, also without batches.
  entity_messages& messages();
  /// Call it between such a handler and its events. It throws if the command is refused.
  void check_draft() const;
  /// The behavior that the command of `add_to_batch` has returned; otherwise `same`.
  [[nodiscard]] behavior_base take_next() noexcept;
  /// Puts the current command back into the mailbox, behind the write of the open batch.
  void write_batch_before(envelope* command);
  void write_last_batch() noexcept;

 private:
  friend command_batch;
  friend command_draft;
  friend entity_messages;
  friend command_draft& draft_of(entity_base& entity);
  friend duration wall_time_of(entity_base& entity) noexcept;

  [[nodiscard]] stored_value record_request(const request_scope& request, ask_state* asked,
                                            const deferred_replies& replies);
  template <class Reply>
  [[nodiscard]] Reply settled(result<Reply>&& reply, std::string_view activity) const;
  [[nodiscard]] pending<event_page> load(std::uint64_t previous, std::size_t count_max) const;
  [[nodiscard]] journal_writer writer(std::uint64_t epoch = 0) const;
  [[nodiscard]] bool has_admitted_epoch() const noexcept;
  [[nodiscard]] task<void> become_writer(unsigned& own_outages);
  [[nodiscard]] task<void> wait_for_open_shard(unsigned& own_outages);
  /// Of either token; null if the actor has none.
  [[nodiscard]] const storage_host* shard_storage() const noexcept;
  [[nodiscard]] bool is_frozen() const noexcept;
  [[nodiscard]] bool allows_snapshot(std::uint64_t new_events) const noexcept;
  /// Null if the entity has neither batches nor messages.
  [[nodiscard]] command_batch* batch() const noexcept;
  void persist_later(std::uint64_t epoch, std::vector<stored_value>& records,
                     reply_to<journal_status> done) const;
  [[nodiscard]] task<journal_status> store_records_again();
  void refuse_if_closed(result<journal_status>& reply) const;
  [[nodiscard]] task<void> inherit_token();
  [[nodiscard]] task<void> replay_journal();
  [[nodiscard]] task<void> replay_events(bool may_skip_gap);
  [[nodiscard]] task<void> skip_gap(const event_page& page);
  [[nodiscard]] bool replay_page(const event_page& page);
  [[nodiscard]] task<void> restore(const stored_snapshot& snapshot);
  void report_unreadable(const error& failure);
  void after_snapshot(const result<journal_status>& reply, std::uint64_t sequence);

  cell* self_;
  std::shared_ptr<const fencing_token> token_;        // null: not an entity of a shard
  const casty::journal* journal_of_shard_ = nullptr;  // see `admission`
  // Of an ancestor whose journal this actor shares. It does not fence, but has the limits of
  // exports.
  std::shared_ptr<const fencing_token> ancestor_token_;
  request_records requests_;
  std::unique_ptr<command_batch> batch_;       // null: each command has its own write
  std::unique_ptr<entity_messages> messages_;  // null until the first use
  std::uint64_t admitted_epoch_ = 0;
  epoch_floors floors_;
  std::uint64_t sequence_ = 0;
  std::uint64_t recovered_sequence_ = 0;
  std::uint64_t last_snapshot_ = 0;       // last snapshot that was saved, or failed to save
  std::vector<std::uint64_t> snapshots_;  // sequence numbers of the newest ones, at most `keep`
  std::size_t records_in_flight_ = 0;     // of the last call of `persist`
  bool is_current_ = false;
  bool is_partial_ = false;  // it saves no snapshot, and so deletes no event
};

}  // namespace detail

}  // namespace casty
