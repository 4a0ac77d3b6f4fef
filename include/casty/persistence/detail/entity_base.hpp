/// @file
/// The boundary between the typed shell of an event-sourced actor and its compiled part.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/behavior.hpp"
#include "casty/core/task.hpp"
#include "casty/persistence/detail/journal_client.hpp"
#include "casty/persistence/detail/stored_message.hpp"
#include "casty/persistence/journal.hpp"

namespace casty {

struct snapshot_policy;

namespace detail {

class entity_base;
struct entity_core;
struct entity_instance;
struct open_task;

/// The messages that casty adds to the protocol of an entity, in this order behind its commands.
enum class own_message : std::uint8_t { recovery, end_of_batch, entity_call };
[[nodiscard]] constexpr std::uint16_t tag_of(own_message message, std::size_t commands) noexcept {
  return static_cast<std::uint16_t>(commands + static_cast<std::size_t>(message));
}

/// An entity sends this message to itself; it is handled before all others.
struct recovery {};

/// An entity sends this message to itself, to write its batch of commands.
struct end_of_batch {};

/// A wake-up, a delivery, a receipt or an erasure: see serve_task.hpp.
struct entity_call {
  std::shared_ptr<const open_task> call;  // null: the timer of an actor without a wake list
};

/// A handler of `behaviors::entity` has a hosted form: it leaves its events to the caller, cannot
/// pass its `reply_to` on, and fails alone. Without the context, it can only read.
enum class handler_form : std::uint8_t { older, hosted, hosted_read };

/// The handler of a command, without its types. One function is set. It applies the events, encodes
/// them into `records`, and gives the next behavior.
struct command_handler {
  behavior_base (*plain)(entity_base& entity, void* message, std::vector<stored_value>& records);
  task<void> (*coroutine)(entity_base& entity, void* message, std::vector<stored_value>& records,
                          behavior_base& next);
  bool has_draft;  // it takes a `command_context`
  handler_form form = handler_form::older;
  // Null if the message is not a request, or if the handler cannot store anything.
  ask_state* (*ask_of)(const void* message) = nullptr;
  // The type of the message, for the log. Only the hosted forms have it.
  std::string_view short_form_of = {};
  bool has_verdict = false;  // its reply can reject the command
};

/// In the order of the protocol.
struct command_table {
  std::span<const command_handler> handlers = {};
  message_readers reminders = {};  // empty if no handler takes a `command_context`
};

/// @throws  `casty::error` with bad_argument.
[[noreturn]] void refuse_empty_batches(std::string_view entity);
[[noreturn]] void throw_outside_of_handler();

/// Converts between a state and its snapshots.
struct state_codec {
  stored_type (*type)();
  const wire::detail::stored_labels& (*labels)();
  bool (*is_whole_state)(const stored_type& stored);
  bool (*is_newer_state)(const stored_type& stored);
  stored_value (*save)(const void* state);
  void (*load)(void* state, const stored_snapshot& snapshot, std::string_view entity);
  std::string_view guess;  // the field that may lose data; empty if the state is proven
};

/// Like `stored_value::of`, but without the compile error for a type that is not proven: only
/// the options show whether the program asks for snapshots.
[[nodiscard]] stored_value encode_state(const stored_type& type,
                                        const wire::detail::value_kind& kind,
                                        wire::detail::value_writer write, const void* state);

template <class State>
inline constexpr state_codec codec_of_state = {
    &stored_type::of<State>,
    &wire::detail::labels_of<State>,
    &detail::holds_whole_state<State>,
    &detail::holds_newer_state<State>,
    [](const void* state) {
      return detail::encode_state(stored_type::of<State>(), wire::detail::kind_of_value<State>,
                                  &wire::detail::writer<State>::write, state);
    },
    [](void* state, const stored_snapshot& snapshot, std::string_view entity) {
      bool has_skipped = false;  // `is_newer_state` has told that
      *static_cast<State*>(state) =
          detail::decode_event<State>(snapshot.state, entity, snapshot.sequence, &has_skipped);
    },
    wire::detail::guess_text<State>};

/// Replaces a state with a decoded copy, which shares nothing with it. False if its type refuses
/// the value.
[[nodiscard]] bool reload_state(const state_codec& codec, void* state, std::string_view entity);

/// The handlers and the state of an entity have the user's types, but its logic should be compiled
/// only once. So the template `entity_shell` derives from it. It implements the virtual functions
/// for the logic, and calls the logic through the other ones.
class entity_base {
 public:
  entity_base(const entity_base&) = delete;
  entity_base& operator=(const entity_base&) = delete;

  [[nodiscard]] virtual const snapshot_policy& snapshots() const noexcept = 0;
  [[nodiscard]] virtual command_table commands() const noexcept = 0;
  /// Null if the state is not serializable. Then the entity has no snapshots.
  [[nodiscard]] virtual const state_codec* codec() const noexcept = 0;
  [[nodiscard]] virtual void* state() noexcept = 0;
  virtual void reset_state() = 0;
  /// Applies the stored event to the state. False if it is not an event of the entity.
  [[nodiscard]] virtual bool replay(const stored_value& event, std::uint64_t sequence) = 0;
  virtual void recovered() = 0;
  /// Only for `event_sourced`: see `event_sourcing::replay_version`.
  [[nodiscard]] virtual std::uint32_t replay_version() const noexcept { return 0; }
  /// Null unless the entity is one of `behaviors::entity`.
  [[nodiscard]] virtual const entity_instance* instance() const noexcept { return nullptr; }

  // For the entity's own messages.
  [[nodiscard]] task<behavior_base> serve(recovery message);
  [[nodiscard]] task<behavior_base> serve(end_of_batch message);
  [[nodiscard]] task<behavior_base> serve(const entity_call& message);

  /// Call it when a command has been handled without a wait. True if the entity has taken the
  /// envelope, because the functions of `after_commit` have yet to run, and may refer to it.
  [[nodiscard]] bool keeps_command(envelope* command);

  [[nodiscard]] entity_core& core() const noexcept { return *core_; }

 protected:
  /// `id` and `named` outlive the entity.
  entity_base(cell* self, const std::string& id, const journal& named,
              std::uint32_t commands_per_write);
  entity_base(entity_base&& other) noexcept;
  entity_base& operator=(entity_base&& other) noexcept;
  virtual ~entity_base();

  /// It may return a task without a frame. That one has ended with `same`.
  [[nodiscard]] task<behavior_base> run(void* command, const command_handler& handler);
  [[nodiscard]] bool has_open_batch() const noexcept;
  /// Space for an `entity_context`, which keeps its address when the entity moves.
  [[nodiscard]] void* context_storage() const noexcept;
  /// Puts the current command back into the mailbox, behind the write of the open batch.
  void write_batch_before(envelope* command);
  /// Call it between a handler and its events. It throws if the command is refused.
  void check_draft() const;
  /// Comes before the event handlers of a command. If one of them throws, the entity recovers.
  void begin_change() noexcept;
  /// A later program has stored this value, and the state lacks a part of it.
  void become_partial(const stored_type& stored);
  /// In the journal.
  [[nodiscard]] const std::string& name() const noexcept;

 private:
  std::unique_ptr<entity_core> core_;
};

}  // namespace detail

}  // namespace casty
